"""Repeats a live run with an edited scenario file, and compares the results. Start with `reload.py`."""
