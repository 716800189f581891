"""The main view of each mode, the status line, the summary, and the rows and labels of the panes."""
