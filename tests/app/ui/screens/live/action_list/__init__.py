"""Tests of `app.ui.screens.live.action_list`."""
