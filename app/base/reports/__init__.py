"""Results and progress as plain text, JSON, Markdown and charts, for the command line and the Python API."""
