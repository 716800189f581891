"""Computations about a live run in idle time: runs with other seeds, odds and findings."""
