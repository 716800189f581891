"""Tests of `scenarios.scaling.screen`."""
