"""Tests of `app.runs.sweeps`."""
