"""Observers, invariants, metrics, theory, recommendations and Byzantine behaviours."""
