"""Tests of `scenarios.pbft.protocol`."""
