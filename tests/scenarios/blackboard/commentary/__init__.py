"""Tests of `scenarios.blackboard.commentary`."""
