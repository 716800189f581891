"""The main view, and the rows of the panes."""
