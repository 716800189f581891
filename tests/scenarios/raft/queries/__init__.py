"""Tests of `scenarios.raft.queries`."""
