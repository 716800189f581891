"""The header and the status line."""
