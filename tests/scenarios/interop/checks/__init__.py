"""Tests of `scenarios.interop.checks`."""
