"""The stories of the auction's faults. `choice.py` has the rules that select one."""

from scenarios.auction.commentary.stories.choice import choose

__all__ = ["choose"]
