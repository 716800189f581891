"""Tests of `scenarios.security.protocol`."""
