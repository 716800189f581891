"""Tests of `scenarios.workflow.protocol`."""
