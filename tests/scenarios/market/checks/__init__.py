"""Tests of `scenarios.market.checks`."""
