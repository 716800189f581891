"""Tests of `scenarios.pow.checks`."""
