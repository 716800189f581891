"""Builds and checks the commands for a live run: forms and their fields, scripts, and timed repairs."""
