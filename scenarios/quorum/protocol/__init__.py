"""The clients and nodes of the store, and everything that they know, send and report.

    DeCandia et al. 2007
      §4.2, §4.3; Karger et al. 1997    ring.py (consistent hashing and preference lists)
      §4.4                              versions.py (vector clocks and siblings)
      §4.5, §5, §6.4                    client.py (quorums and read repair)
      §4.7                              anti_entropy.py (Merkle trees)

`node.py` stores the data and the hints. `spec.py` lists who may send each of the `messages.py`.
"""
