"""Tests of `scenarios.gossip.checks`."""
