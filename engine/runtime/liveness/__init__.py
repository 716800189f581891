"""Decides whether a run is stuck, by continuing it. Start reading at `follow_up.py`."""
