"""The driver can tell whether the event loop has other work."""

import asyncio

from app.base.system.loop_activity import has_ready_callbacks


def test_a_callback_is_ready_until_it_has_run() -> None:
    async def observe() -> list[bool]:
        await asyncio.sleep(0)  # On Windows, the event loop starts with a callback of its own.
        seen = [has_ready_callbacks()]
        asyncio.get_running_loop().call_soon(lambda: None)
        seen.append(has_ready_callbacks())
        await asyncio.sleep(0)
        return [*seen, has_ready_callbacks()]

    assert asyncio.run(observe()) == [False, True, False]
