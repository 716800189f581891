"""A list of calls on a time axis."""
