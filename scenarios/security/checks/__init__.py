"""Invariants, metrics, theory, the compliance report, the adversary and Byzantine insiders."""
