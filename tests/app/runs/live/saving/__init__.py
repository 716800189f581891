"""Tests of `app.runs.live.saving`."""
