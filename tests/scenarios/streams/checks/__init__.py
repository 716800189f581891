"""Tests of `scenarios.streams.checks`."""
