"""Tests of `scenarios.membership.commentary`."""
