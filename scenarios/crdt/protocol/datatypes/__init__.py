"""Conflict-free replicated data types. They know nothing of agents or the network.

Specification numbers refer to M. Shapiro et al., A Comprehensive Study of Convergent and Commutative Replicated Data
Types, INRIA RR-7506, 2011.
"""
