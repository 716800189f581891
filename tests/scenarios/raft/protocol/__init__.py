"""Tests of `scenarios.raft.protocol`."""
