"""Keeps a live run for later: its recording, its autosave, the recent runs and the command that repeats it."""
