"""Tests of `app.base.storage`."""
