"""Tests of `scenarios.knowledge.protocol`."""
