"""Tests of `app.runs.live.commands`."""
