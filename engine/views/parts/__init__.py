"""Builds the parts of a main view that several scenarios share, and those of the default one."""
