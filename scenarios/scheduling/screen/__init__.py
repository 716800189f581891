"""The Gantt chart, the status line, and the rows and labels of the panes."""
