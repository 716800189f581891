"""Tests of `scenarios.hybrid.protocol`."""
