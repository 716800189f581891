"""Tests of `scenarios.delegation.commentary`."""
