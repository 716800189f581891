"""The parts of a recording that only real programs have: their output, and its place in a long session."""
