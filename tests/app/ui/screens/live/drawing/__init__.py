"""Tests of `app.ui.screens.live.drawing`."""
