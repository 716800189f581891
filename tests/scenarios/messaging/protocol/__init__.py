"""Tests of `scenarios.messaging.protocol`."""
