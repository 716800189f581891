"""Tests of `scenarios.scaling.protocol`."""
