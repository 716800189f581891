"""Tests of `scenarios.negotiation.screen`."""
