"""A Dynamo-style key-value store. Section numbers refer to DeCandia et al., SOSP 2007.

`ring.py` places the keys, and `versions.py` orders their values. `client.py` coordinates the operations. `node.py`
stores the data and the hints, and compares its keys with other replicas by the Merkle trees of `anti_entropy.py`.
"""
