"""Tests of `scenarios.generals.checks`."""
