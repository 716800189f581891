"""Tests of `scenarios.hybrid.commentary`."""
