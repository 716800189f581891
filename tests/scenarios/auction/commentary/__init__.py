"""Tests of `scenarios.auction.commentary`."""
