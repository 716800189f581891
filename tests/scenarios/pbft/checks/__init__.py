"""Tests of `scenarios.pbft.checks`."""
