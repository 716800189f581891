"""Practical Byzantine Fault Tolerance (Castro & Liskov 1999).

Start with `replica.py`, which follows the order of the paper, and `client.py`. `faults.py` has the Byzantine
behaviours, and `scenario.py` sets up a run.
"""
