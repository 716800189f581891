"""The invariants, metrics, theory, strategic voting and Byzantine behaviours."""
