"""The replicas and clients of PBFT, and everything that they know, send and report.

    Castro & Liskov, OSDI 1999, §4              rules.py: the quorums and the primary
    Castro & Liskov, OSDI 1999, §4.1            client.py
    Castro & Liskov, OSDI 1999, §4.2 to §4.5    replica.py and its log.py
    Castro & Liskov, TOCS 2002, §3.2.4          new_view.py
    MACs and signatures                         participant.py

`spec.py` lists who may send each of the `messages.py`. `embedded.py` runs a replica inside another protocol.
"""
