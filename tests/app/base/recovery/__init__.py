"""Tests of `app.base.recovery`."""
