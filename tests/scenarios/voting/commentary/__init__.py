"""Tests of `scenarios.voting.commentary`."""
