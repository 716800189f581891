"""Tests of `engine.runtime.topology`."""
