"""Tests of `app.runs.export`."""
