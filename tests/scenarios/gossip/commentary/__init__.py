"""Tests of `scenarios.gossip.commentary`."""
