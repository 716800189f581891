"""Tutorials: run their steps on the screen or headless, grade recordings, and store the user's progress."""
