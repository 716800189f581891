"""Tests of `scenarios.voting.checks`."""
