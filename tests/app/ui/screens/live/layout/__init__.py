"""Tests of `app.ui.screens.live.layout`."""
