"""The stories of PBFT's faults. `choose` has the rules of priority among them."""

from scenarios.pbft.commentary.stories.choice import choose

__all__ = ["choose"]
