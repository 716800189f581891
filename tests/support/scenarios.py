"""The names of the built-in scenarios. `SINGLE` leaves out those that are several runs side by side."""

from scenarios.registry import find, names

NAMES = names()
SINGLE = tuple(name for name in NAMES if len(find(name).side_labels) == 1)
