"""Tests of `scenarios.quorum.screen`."""
