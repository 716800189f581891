"""Tells the history of one item or one agent."""
