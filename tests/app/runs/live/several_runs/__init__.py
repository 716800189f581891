"""Tests of `app.runs.live.several_runs`."""
