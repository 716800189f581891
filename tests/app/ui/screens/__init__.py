"""Tests of `app.ui.screens`."""
