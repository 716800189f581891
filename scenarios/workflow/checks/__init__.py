"""Invariants, metrics, theory, result tables and Byzantine behaviours."""
