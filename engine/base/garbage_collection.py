"""Pauses the garbage collector while many objects are created."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager

MANY_OBJECTS = 20_000


@contextmanager
def gc_paused() -> Iterator[None]:
    """Pause garbage collection, which would scan all restored objects several times although none is garbage.

    If the block creates many objects, they are moved to the oldest generation. This is not done for small blocks,
    because it also ages real garbage and delays the next collection, so that many small runs would never be freed.
    """
    enabled, before = gc.isenabled(), gc.get_count()[0]
    if enabled:  # otherwise another thread may have paused it, and may be about to resume it
        gc.disable()
    try:
        yield
    finally:
        if enabled:
            if gc.get_count()[0] - before > MANY_OBJECTS and not gc.get_freeze_count():
                gc.freeze()
                gc.unfreeze()
            gc.enable()
