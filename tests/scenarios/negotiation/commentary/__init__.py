"""Tests of `scenarios.negotiation.commentary`."""
