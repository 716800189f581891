"""Invariants, metrics, theory, attacks, and the observer that prunes old blocks."""
