"""Messaging patterns and delivery guarantees, after Hohpe & Woolf, Enterprise Integration Patterns, 2003.

To learn the protocol, read `protocol/`. `scenario.py` names every part.
"""
