"""Tests of `scenarios.generals.commentary`."""
