"""The nodes that add finality to the miner of `pow`, and everything that they know, send and report.

    Buterin & Griffith 2017    casper.py, gadget.py and fork_choice.py
    Pass & Shi 2017            committee.py, which runs the replicas of `pbft`
    Demers et al. 1987         statements.py

`node.py` is the base of both kinds of node, and `spec.py` lists the messages that they may send.
"""
