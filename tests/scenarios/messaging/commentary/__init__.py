"""Tests of `scenarios.messaging.commentary`."""
