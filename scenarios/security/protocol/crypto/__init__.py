"""Cryptographic constructions for the simulation. Their keys are predictable: never use them on real data."""
