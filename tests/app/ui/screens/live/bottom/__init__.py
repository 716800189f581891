"""Tests of `app.ui.screens.live.bottom`."""
