"""The orchestrator-worker pattern over a partitioned, replicated log, after Apache Kafka.

`scenario.py` lists the parts, and `protocol/` has the agents.
"""
