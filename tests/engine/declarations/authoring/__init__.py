"""Tests of engine/authoring."""
