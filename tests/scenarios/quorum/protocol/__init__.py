"""Tests of `scenarios.quorum.protocol`."""
