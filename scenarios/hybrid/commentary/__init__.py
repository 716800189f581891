"""Explanations of a run: the guide, the status line, the stories and the tutorials."""
