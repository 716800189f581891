"""Tools that start runs of their own: fault search, explanations, odds, profiles and sweeps."""
