"""Reads the user's settings and themes, and applies them to the application."""
