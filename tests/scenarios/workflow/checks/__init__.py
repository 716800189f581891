"""Tests of `scenarios.workflow.checks`."""
