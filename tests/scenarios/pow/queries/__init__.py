"""Tests of `scenarios.pow.queries`."""
