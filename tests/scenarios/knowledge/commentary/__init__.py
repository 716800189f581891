"""Tests of `scenarios.knowledge.commentary`."""
