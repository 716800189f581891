"""Group decisions by voting. Start with `protocol/`."""
