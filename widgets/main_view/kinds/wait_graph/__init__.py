"""A wait-for graph."""
