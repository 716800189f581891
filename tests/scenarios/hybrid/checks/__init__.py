"""Tests of `scenarios.hybrid.checks`."""
