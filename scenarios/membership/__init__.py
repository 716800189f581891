"""Failure detection by probes or heartbeats, and service discovery.

To learn the protocol, read `protocol/`. `scenario.py` names every part.
"""
