"""Explanations of a run: the guide, the status line and the tutorials."""
