"""An election and its voting rules."""
