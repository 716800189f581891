"""A Dynamo-style key-value store. Section numbers refer to DeCandia et al., SOSP 2007.

To learn the protocol, read `protocol/`. `scenario.py` names every part.
"""
