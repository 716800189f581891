"""Tests of `app.runs.cause_search`."""
