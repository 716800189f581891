"""Tests of `app.ui.terminal`."""
