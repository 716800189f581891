"""Tests of `scenarios.messaging.screen`."""
