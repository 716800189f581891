"""The main view, the rows of the panes and the status line."""
