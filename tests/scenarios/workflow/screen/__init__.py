"""Tests of `scenarios.workflow.screen`."""
