"""Tests of `app.runs.live.tutorials`."""
