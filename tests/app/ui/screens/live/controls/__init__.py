"""Tests of `app.ui.screens.live.controls`."""
