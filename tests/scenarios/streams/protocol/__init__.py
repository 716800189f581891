"""Tests of `scenarios.streams.protocol`."""
