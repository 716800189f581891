"""Tests of `scenarios.paxos.protocol`."""
