"""The main view, the rows of the panes, the status line and the tables of results."""
