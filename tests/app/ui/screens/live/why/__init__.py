"""Tests of `app.ui.screens.live.why`."""
