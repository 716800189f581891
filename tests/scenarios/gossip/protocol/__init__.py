"""Tests of `scenarios.gossip.protocol`."""
