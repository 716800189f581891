"""The propagation of an update, and the ring of its agents."""
