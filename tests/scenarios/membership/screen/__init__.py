"""Tests of `scenarios.gossip.screen`."""
