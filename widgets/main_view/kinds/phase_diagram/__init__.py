"""A diagram that follows one request through the phases of a protocol."""
