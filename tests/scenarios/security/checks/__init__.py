"""Tests of `scenarios.security.checks`."""
