"""Tests of `app.runs.hunts`."""
