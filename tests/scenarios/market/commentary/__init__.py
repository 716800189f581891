"""Tests of `scenarios.market.commentary`."""
