"""Tests of `scenarios.blackboard.checks`."""
