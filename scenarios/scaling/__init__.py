"""An autoscaled worker pool, whose manager routes tasks, detects failed workers and chooses the size of the pool.

To learn the protocol, read `protocol/`. `scenario.py` names every other part.
"""
