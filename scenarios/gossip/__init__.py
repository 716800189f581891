"""Gossip: anti-entropy and rumour mongering (Demers et al. 1987).

Start with `gossiper.py`, the agent, and its protocols `anti_entropy.py` and `rumour.py`. `membership.py` selects peers,
and `scenario.py` sets up a run. `observers.py` keeps the records of `tally.py`, which metrics and views read. An
*update* is a versioned text under a key such as `f1`; the agent attribute `facts` holds the latest version of each.
"""
