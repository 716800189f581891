"""Tests of `engine.tools.explanation.causes`."""
