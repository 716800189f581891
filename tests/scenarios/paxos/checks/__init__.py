"""Tests of `scenarios.paxos.checks`."""
