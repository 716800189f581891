"""Estimates how the probability of a condition changed during a run, from sample runs that branch off along it."""
