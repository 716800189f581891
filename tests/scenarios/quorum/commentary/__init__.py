"""Tests of `scenarios.quorum.commentary`."""
