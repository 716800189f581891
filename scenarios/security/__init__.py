"""Defences against an adversary on the network. `scenario.py` lists the parts, and `protocol/` has the agents."""
