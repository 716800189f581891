"""Tests of `scenarios.interop.protocol`."""
