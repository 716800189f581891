"""Tells the story of each fault and repair. `log.py` chooses a response, and `opening.py` tells what none does."""
