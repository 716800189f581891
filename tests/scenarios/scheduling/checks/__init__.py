"""Tests of `scenarios.scheduling.checks`."""
