"""Watches a run without changing it: invariants, metrics, fault periods and protocol compliance."""
