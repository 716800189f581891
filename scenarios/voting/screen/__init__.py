"""The main view, the status line, and the rows and labels of the panes."""
