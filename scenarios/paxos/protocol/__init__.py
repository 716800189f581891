"""The agents of Paxos, and everything that they know, send and report.

    Lamport 1998; Lamport 2001, §2          acceptor.py, proposer.py and learner.py
    Lamport 2001, §3 (Multi-Paxos)          multi.py
    Lamport 2006 (Fast Paxos)               fast.py
    Howard et al. 2016 (Flexible Paxos)     the quorum sizes in params.py

`spec.py` lists who may send each of the `messages.py`.
"""
