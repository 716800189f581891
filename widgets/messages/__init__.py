"""The Messages pane, and a module for each of its views."""
