"""Tests of `scenarios.finality.commentary`."""
