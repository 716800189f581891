"""Tests of `scenarios.interop.screen`."""
