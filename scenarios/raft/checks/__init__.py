"""Invariants, metrics, theory, recommendations and Byzantine behaviours."""
