"""Gossip: anti-entropy and rumour mongering (Demers et al. 1987). Table numbers refer to the report CSL-89-1.

To learn the protocol, read `protocol/`. `scenario.py` names every part.
"""
