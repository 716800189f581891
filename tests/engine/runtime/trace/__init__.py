"""Tests of `engine.runtime.trace`."""
