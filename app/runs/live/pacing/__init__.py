"""Moves a run through time: playing at a speed, stepping, and undoing an action. Start with `driver.py`."""
