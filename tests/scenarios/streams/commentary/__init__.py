"""Tests of `scenarios.streams.commentary`."""
