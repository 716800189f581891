"""The invariants, metrics, theory, recommendations and Byzantine behaviours."""
