"""Tests of `scenarios.security.commentary`."""
