"""Invariants, metrics, the value that each data type must have, and Byzantine behaviours."""
