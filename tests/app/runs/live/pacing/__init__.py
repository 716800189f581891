"""Tests of `app.runs.live.pacing`."""
