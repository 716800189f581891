"""Tests of `engine.tools.explanation.violations`."""
