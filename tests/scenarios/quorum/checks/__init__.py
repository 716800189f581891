"""Tests of `scenarios.quorum.checks`."""
