"""Tests of `scenarios.knowledge.checks`."""
