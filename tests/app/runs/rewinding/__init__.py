"""Tests of `app.runs.rewinding`."""
