"""Tests of `scenarios.pow.commentary`."""
