"""Invariants, metrics, theory and Byzantine behaviours."""
