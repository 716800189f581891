"""Tests of `scenarios.membership.protocol`."""
