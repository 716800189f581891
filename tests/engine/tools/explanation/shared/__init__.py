"""Tests of `engine.tools.explanation.shared`."""
