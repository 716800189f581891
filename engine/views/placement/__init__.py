"""Places the agents in the picture of the network."""
