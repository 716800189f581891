"""Tests of `scenarios.pbft.commentary`."""
