"""Specialists cooperate through a shared board. `scenario.py` lists the parts, and `protocol/` has the agents."""
