"""Builds the views of the Messages pane, and the details of one message."""
