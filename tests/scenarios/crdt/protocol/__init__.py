"""Tests of `scenarios.crdt.protocol`."""
