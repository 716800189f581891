"""Builds phase diagrams, which follow one item, such as a request, through the phases of a protocol."""
