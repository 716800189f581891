"""Tests of `engine.tools.sweep`."""
