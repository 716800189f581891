"""Tests of `app.ui.screens.menu`."""
