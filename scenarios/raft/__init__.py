"""The Raft consensus algorithm.

Start with `protocol/`, which maps the papers to the files. `scenario.py` names every other part.

"§5.2" refers to D. Ongaro and J. Ousterhout, In Search of an Understandable Consensus Algorithm (extended version),
2014. "Thesis §6.4" refers to D. Ongaro, Consensus: Bridging Theory and Practice, 2014.
"""
