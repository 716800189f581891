"""Tests of `app.runs.live.background`."""
