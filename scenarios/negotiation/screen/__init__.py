"""The main view of each mode, the status line, and the rows and labels of the panes."""
