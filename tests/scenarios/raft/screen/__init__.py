"""Tests of `scenarios.raft.screen`."""
