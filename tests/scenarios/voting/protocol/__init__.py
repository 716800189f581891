"""Tests of `scenarios.voting.protocol`."""
