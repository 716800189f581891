"""Tests of `engine.declarations.compliance`."""
