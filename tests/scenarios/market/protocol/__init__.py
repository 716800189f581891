"""Tests of `scenarios.market.protocol`."""
