"""Tests of `engine.tools.hunt`."""
