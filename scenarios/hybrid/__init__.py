"""Hybrid consensus. Begin with `node.py`: a miner of `pow` that keeps to what is final; then `gadget.py` (Casper FFG)
or `committee.py` (Pass & Shi, with the replicas of `pbft`); `scenario.py` sets it all up."""
