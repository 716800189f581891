"""Tests of `scenarios.raft.commentary`."""
