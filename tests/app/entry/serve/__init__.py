"""Tests of `app.entry.serve`."""
