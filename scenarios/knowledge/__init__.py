"""A knowledge graph that agents share by gossip. `scenario.py` lists the parts, and `protocol/` has the agent."""
