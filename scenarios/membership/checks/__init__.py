"""Invariants, metrics, theory and gray failures."""
