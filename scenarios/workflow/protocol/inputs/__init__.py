"""Reads the files that users supply."""
