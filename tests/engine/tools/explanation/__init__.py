"""Tests of `engine.tools.explanation`."""
