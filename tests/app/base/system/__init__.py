"""Tests of `app.base.system`."""
