"""A sequence diagram."""
