"""Tests of `scenarios.interop.commentary`."""
