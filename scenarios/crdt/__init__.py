"""Conflict-free replicated data types: six types, and three ways to synchronize them.

To learn the protocol, read `protocol/`. `scenario.py` names every part.
"""
