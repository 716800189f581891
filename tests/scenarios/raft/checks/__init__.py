"""Tests of `scenarios.raft.checks`."""
