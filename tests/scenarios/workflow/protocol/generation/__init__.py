"""Tests of the generation of data."""
