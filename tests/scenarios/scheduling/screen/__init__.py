"""Tests of `scenarios.scheduling.screen`."""
