"""A knowledge graph and its inferences."""
