"""The guide, the status line, the stories and the tutorials."""
