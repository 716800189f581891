"""Tests of `scenarios.scaling.commentary`."""
