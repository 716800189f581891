"""Profiles: protocols that do the same job, measured under the same load and faults."""
