"""Tests of `scenarios.hierarchy.commentary`."""
