"""Tests of `engine.base.commands`."""
