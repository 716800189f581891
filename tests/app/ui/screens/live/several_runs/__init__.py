"""Tests of `app.ui.screens.live.several_runs`."""
