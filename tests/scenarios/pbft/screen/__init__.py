"""Tests of `scenarios.pbft.screen`."""
