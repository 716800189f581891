"""Tests of `scenarios.paxos.commentary`."""
