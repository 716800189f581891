"""What a recording of real programs adds: their output, and the part of a long session that it covers."""
