"""The guide, the status line and the tutorials."""
