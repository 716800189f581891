"""Tests of `scenarios.negotiation.checks`."""
