"""Tests of `app.runs.recordings`."""
