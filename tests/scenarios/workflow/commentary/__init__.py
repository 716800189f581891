"""Tests of `scenarios.workflow.commentary`."""
