"""Tests of `app.ui.guides`."""
