"""Tests of `scenarios.crdt.checks`."""
