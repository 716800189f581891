"""Tests of `scenarios.pow.screen`."""
