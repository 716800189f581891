"""Tests of `app.runs.links`."""
