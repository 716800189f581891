"""The stories of gossip's faults and repairs. Each follows one update."""

from scenarios.gossip.commentary.stories.choice import choose

__all__ = ["choose"]
