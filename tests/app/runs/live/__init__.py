"""Tests of `app.runs.live`."""
