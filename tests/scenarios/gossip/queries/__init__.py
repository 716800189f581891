"""Tests of `scenarios.gossip.queries`."""
