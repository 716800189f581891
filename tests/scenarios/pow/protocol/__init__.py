"""Tests of `scenarios.pow.protocol`."""
