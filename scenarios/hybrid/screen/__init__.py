"""The main view, and the summary in Metrics."""
