"""Tests of `scenarios.crdt.commentary`."""
