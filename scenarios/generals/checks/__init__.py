"""The invariants, metrics, theory and traitors' strategies."""
