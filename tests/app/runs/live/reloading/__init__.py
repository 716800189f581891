"""Tests of `app.runs.live.reloading`."""
