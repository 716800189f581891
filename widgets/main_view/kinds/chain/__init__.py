"""A block tree."""
