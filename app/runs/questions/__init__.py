"""Chooses the reason and the search that answer a question about the screen."""
