"""The agent of the knowledge scenario, and everything that it knows, sends and reports.

    van Renesse et al. 2008             replica.py, and the gossip of peer.py
    OWL 2 RL                            the rules of reasoner.py
    Gupta, Mumick & Subrahmanian 1993   the removal of facts in reasoner.py

An agent (`peer.py`) has three layers: `replica.py` stores the statements that gossip spreads, `beliefs.py` decides
which of them to accept, and `reasoner.py` infers facts from those. `questions.py` searches the resulting graph.
`spec.py` lists who may send each of the `messages.py`.

`datasets.py` has the initial facts, and reads those of a user's file with `turtle.py`.
"""
