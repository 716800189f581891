"""Tests of `scenarios.hierarchy.checks`."""
