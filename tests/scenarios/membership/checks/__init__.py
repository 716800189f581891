"""Tests of `scenarios.membership.checks`."""
