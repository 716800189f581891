"""Tests of `scenarios.negotiation.protocol`."""
