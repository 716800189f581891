"""A one-shot timer that also fires on a busy machine."""

import asyncio
from collections.abc import Callable

from textual.message_pump import MessagePump


def call_after(owner: MessagePump, delay: float, callback: Callable[[], object]) -> asyncio.TimerHandle:
    """Call `callback` once, in the message loop of `owner`, after at least `delay` seconds.

    Textual's timers misbehave if the process is descheduled while one starts: `set_timer` never fires, and
    `set_interval` can fire before it returns. The event loop's own timer does neither.
    """
    return asyncio.get_running_loop().call_later(delay, owner.call_next, callback)
