"""Tests of `engine.judge`."""
