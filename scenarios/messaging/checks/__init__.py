"""Invariants, metrics, recommendations and Byzantine behaviours."""
