"""Tests of `widgets.messages.traffic`."""
