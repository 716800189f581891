"""Tests of `scenarios.scheduling.commentary`."""
