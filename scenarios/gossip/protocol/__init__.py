"""The gossip agent, and everything that it knows, sends and reports. Start with `gossiper.py`.

    Demers et al. 1987, §1.3        anti_entropy.py
    Demers et al. 1987, §1.4        rumour.py, and stopping.py (when an agent loses interest)
    Demers et al. 1987, §2          gossiper.py (death certificates)
    Pittel 1987, Karp et al. 2000   rounds.py
    Eugster et al. 2003             membership.py (partial views)
    Buchegger & Le Boudec           membership.py (reputation)

`spec.py` lists who may send each of the `messages.py`. An *update* is a versioned text under a key such as `f1`; the
agent attribute `facts` holds the latest version of each. `precedence.py` decides which of two versions wins.
"""
