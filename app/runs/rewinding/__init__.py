"""Rewinding and branching: the branch tree, checkpoints and seeking."""
