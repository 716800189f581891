"""Tests of `engine.tools.explanation.histories`."""
