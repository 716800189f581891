"""Tests of `app.base.config`."""
