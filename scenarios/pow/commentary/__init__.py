"""Explanations of a run: the guide, the status line, the stories, the reasons and the tutorials."""
