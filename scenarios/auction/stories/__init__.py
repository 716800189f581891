"""The stories of the auction's faults. `choice.py` has the rules that select one."""

from scenarios.auction.stories.choice import choose

__all__ = ["choose"]
