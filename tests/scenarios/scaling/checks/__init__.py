"""Tests of `scenarios.scaling.checks`."""
