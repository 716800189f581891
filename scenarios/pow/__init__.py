"""Proof of work (Nakamoto 2008). Start with `protocol/`, or with `scenario.py`, which names every part."""
