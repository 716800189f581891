"""Tests of `app.runs.control_run`."""
