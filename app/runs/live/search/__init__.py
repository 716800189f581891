"""Reads a search in the list of actions, and turns its agents, amounts and times into commands."""
