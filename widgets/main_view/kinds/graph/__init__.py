"""A state graph."""
