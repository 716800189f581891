"""An autoscaled worker pool.

`manager.py` queues and routes tasks, detects failed workers, and scales the pool by the rules in `policies.py`. Its two
variants, the coordinator and the team lead, are in `coordinator.py`. `worker.py` and `client.py` are the other agents.
"""
