"""Hybrid consensus: proof of work with a finality layer. Start with `protocol/`. `scenario.py` names every part."""
