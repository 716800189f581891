"""Explains a violated or stuck invariant from the facts of a replay."""
