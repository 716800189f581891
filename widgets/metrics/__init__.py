"""The Metrics pane, with its table and its charts."""
