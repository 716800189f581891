"""Tells whether the asyncio event loop has other work to do, so that the driver can use the time when it has none."""

import asyncio


def has_ready_callbacks() -> bool:
    """Return whether a callback is waiting to run in the current event loop, such as the handler of a key.

    asyncio has no public interface for this. If a loop lacks the private queue, the result is True, so the driver still
    leaves time for other work.
    """
    return bool(getattr(asyncio.get_running_loop(), "_ready", True))
