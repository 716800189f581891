"""Tests of `app.base.reports`."""
