"""Tests of `scenarios.blackboard.protocol`."""
