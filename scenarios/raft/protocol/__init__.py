"""The servers and clients of Raft, and everything that they know, send and report.

    Ongaro & Ousterhout 2014, Figure 2 and §5    server.py
    §5.2 and §5.4                                rules.py: the quorum, the vote and the commit
    §6, and Ongaro's thesis, chapter 4           membership.py and reconfiguration.py
    §7                                           snapshots.py
    §8, and thesis §6.4                          client.py and reads.py
    Thesis §3.10                                 transfer.py

`spec.py` lists who may send each of the `messages.py`.
"""
