"""A matrix of agents by items."""
