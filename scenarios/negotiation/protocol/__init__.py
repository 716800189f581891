"""The processes, owners and bargainers, and everything that they know, send and report.

    Gray & Cheriton 1989          process.py and owner.py, the two sides of a lease
    Dijkstra 1965                 banker.py
    Chandy, Misra & Haas 1983     edge_chasing.py, which process.py uses
    Rubinstein 1982               bargaining.py, a separate protocol

Each policy is a kind of owner: `first_come.py`, `fair_share.py` and `banker.py`. `spec.py` lists who may send each of
the `messages.py`.
"""
