"""A queue that handles keys strictly in order, so that none goes to a widget that the previous key is replacing.

Textual sends a key to the widget that has the focus on arrival, but runs its binding later. Text typed quickly after
`g` would go to the pane behind the dialog, and text typed after ctrl+u would be deleted too. Here each key waits until
the previous key's binding has run and any screen that it opened has the focus.

Clicks wait in the same queue. Otherwise each click of a double click would close a dialog, or open one.

A held key must not fill the queue, or its action would continue after the key is released. `HeldKey` recognizes one,
and its repeats are dropped while another is waiting. Keys that were pressed one by one are never dropped.
"""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Iterable
from contextlib import nullcontext, suppress
from typing import Any

import anyio
from textual.app import ScreenStackError
from textual.dom import DOMNode
from textual.errors import NoWidget
from textual.events import Callback, Key, MouseDown, MouseEvent, MouseUp, Paste
from textual.message_pump import MessagePump
from textual.screen import ModalScreen, Screen
from textual.widget import Widget
from textual.widgets import OptionList, SelectionList

from app.base.system.loop_activity import has_ready_callbacks
from app.ui.terminal.clicks import ClickFilter
from app.ui.terminal.held_key import MIN_REPEATS, HeldKey
from app.ui.textual_internals import PatchedApp, update_without_delay

KEY_TIMEOUT_S = 2.0  # the next key is handled after this long, even if the previous one is not finished
ROUNDS = 3  # rounds of messages that a new screen may trigger as it opens
MAX_YIELDS_BEFORE_UPDATE = 50  # so that an event loop that is always busy cannot delay a key's effect
CURSOR_KEYS = ("up", "down", "j", "k")  # their effect does not depend on the layout after the previous one

UserInput = Key | Paste | MouseEvent
Deliver = Callable[[UserInput], Awaitable[None]]


def belongs_to_field(focused: Widget | None, key: Key) -> bool:
    """Return whether `key` is a character for the `focused` input field, so that no binding may take it."""
    return focused is not None and key.is_printable and focused.check_consume_key(key.key, key.character)


def translate_list_key(focused: Widget | None, key: str) -> str:
    """Translate `key` for one of Textual's lists: j and k become arrows.

    A digit highlights that row, except in a list with check boxes, and is then consumed by returning an empty string.
    """
    if not isinstance(focused, OptionList) and not getattr(focused, "J_AND_K_MOVE", False):
        return key
    if key.isdecimal() and isinstance(focused, OptionList) and not isinstance(focused, SelectionList):
        rows = [at for at, option in enumerate(focused.options) if not option.disabled]
        if 0 < int(key) <= len(rows):
            focused.highlighted = rows[int(key) - 1]
            return ""
    return {"j": "down", "k": "up"}.get(key, key)


class Keystrokes:
    """The queue of keys, pastes and clicks."""

    def __init__(self, app: PatchedApp, deliver: Deliver) -> None:
        self._app = app
        self._deliver = deliver
        self._waiting: deque[tuple[UserInput, Screen[Any]]] = deque()  # with the screen in front on arrival
        self._clicks = ClickFilter()
        self._held_key = HeldKey()
        self._task: asyncio.Task[None] | None = None
        self._settled: Screen[Any] | None = None  # the screen that was last seen complete

    @property
    def is_done(self) -> bool:
        """Whether no key is waiting or being handled."""
        return self._task is None or self._task.done()

    def takes(self, event: UserInput) -> bool:
        """Return whether `event` must be queued.

        Keys, pastes and mouse buttons always are. Pointer movement and scrolling are queued only while earlier input
        is being handled, so that all input stays in order.
        """
        return isinstance(event, Key | Paste | MouseDown | MouseUp) or not self.is_done

    def put(self, event: UserInput) -> None:
        """Queue `event`, unless it repeats a held key that is still waiting."""
        if isinstance(event, Key):
            self._held_key.record(event.key, event.time)
            if self._held_key.is_held and self._is_waiting(event, position=-1):
                self._drop_delayed_repeats()
                return
        self._waiting.append((event, self._app.screen))
        self._start()

    def _drop_delayed_repeats(self) -> None:
        """Drop the repeats that a stalled connection delivered together, before the key was recognized as held."""
        since = self._held_key.repeating_since
        repeats = [entry for entry in self._waiting if isinstance(entry[0], Key) and entry[0].time >= since]
        for entry in repeats[MIN_REPEATS:]:
            self._waiting.remove(entry)

    def put_first(self, key: Key) -> None:
        """Queue the `key` that the current click stands for, ahead of any later clicks."""
        self._waiting.appendleft((key, self._app.screen))
        self._start()

    def _is_waiting(self, key: Key, *, position: int) -> bool:
        """Return whether the same `key` is at this `position` of the queue."""
        other = self._waiting[position][0] if self._waiting else None
        return isinstance(other, Key) and other.key == key.key

    def _start(self) -> None:
        if self.is_done:
            self._task = asyncio.create_task(self._process_queue(), name="keystrokes")

    async def _process_queue(self) -> None:
        while self._waiting:
            event, screen = self._waiting.popleft()
            try:
                if isinstance(event, MouseEvent):
                    await self._handle_mouse(event, screen)
                else:
                    with self._app.batch_update() if self._is_overtaken(event) else nullcontext():
                        await self._handle(event)
                await self._show_effect()
            except ScreenStackError:  # the application is exiting
                continue
            except Exception as error:
                self._app.report_error(error)

    def _is_overtaken(self, event: Key | Paste) -> bool:
        """Return whether `event` moves a cursor that the next key moves further, so that it need not be drawn.

        A held key is drawn, because on a slow machine another repeat is always waiting.
        """
        is_cursor_key = isinstance(event, Key) and event.key in CURSOR_KEYS and self._is_waiting(event, position=0)
        return is_cursor_key and not self._held_key.is_held

    async def _handle_mouse(self, event: MouseEvent, screen_on_arrival: Screen[Any]) -> None:
        screen = self._app.screen
        if not self._clicks.allows(event, screen_on_arrival, screen):
            return
        try:
            target = screen.get_widget_at(event.x, event.y)[0]
        except NoWidget:
            target = screen
        path = [node for node in target.ancestors_with_self if isinstance(node, MessagePump)]
        await self._deliver(event)
        if isinstance(event, MouseUp):
            with anyio.move_on_after(KEY_TIMEOUT_S):
                await self._wait_for_effect(path, typed=False)

    async def _handle(self, event: Key | Paste) -> None:
        with anyio.move_on_after(KEY_TIMEOUT_S):  # a key is never lost, however slow the machine is
            await self._wait_for_top_screen()
        target = self._app.focused
        typed = isinstance(event, Key) and belongs_to_field(target, event)
        path = [node for node in (target or self._app.screen).ancestors_with_self if isinstance(node, MessagePump)]
        await self._deliver(event)
        with anyio.move_on_after(KEY_TIMEOUT_S):
            await self._wait_for_effect(path, typed=typed)

    async def _wait_for_effect(self, path: list[Any], *, typed: bool) -> None:
        """Wait until a key or a click that bubbled along `path` has had its effect."""
        await _drain(path[:1] if typed else path)
        if typed:
            return
        await _drain(path)  # the messages that its action posted
        await self._wait_for_top_screen()
        screen = self._app.screen
        if isinstance(screen, ModalScreen):
            await _drain(screen.walk_children(DOMNode, with_self=True))

    async def _show_effect(self) -> None:
        """Update the terminal once the widgets have reacted to the last key, unless another key is waiting."""
        for _ in range(MAX_YIELDS_BEFORE_UPDATE):
            if self._waiting or not has_ready_callbacks():
                break
            await anyio.sleep(0)
        if not self._waiting:
            update_without_delay(self._app.screen)

    async def _wait_for_top_screen(self) -> None:
        """Wait until the top screen is ready, if it has changed."""
        while self._app.screen is not self._settled:
            screen = self._app.screen
            await _wait_until_ready(screen)
            self._settled = screen


async def _wait_until_ready(screen: Screen[Any]) -> None:
    """Wait until `screen`, which was just opened or uncovered, is mounted and has the focus."""
    for _ in range(ROUNDS):
        await _drain([screen])  # a screen handles no message before it is mounted
        async with anyio.create_task_group() as group:
            for node in screen.walk_children(DOMNode):
                group.start_soon(_drain, [node])
        await _drain([screen.app])


async def _drain(path: Iterable[DOMNode]) -> None:
    """Wait until each node of `path`, in order, has handled the messages posted to it so far."""
    for pump in path:
        reached = asyncio.Event()
        if not pump.post_message(Callback(callback=reached.set)):
            continue
        waiting = asyncio.ensure_future(reached.wait())
        ends: list[asyncio.Future[Any]] = [waiting]
        with suppress(AssertionError):  # A node without a task raises this, or returns None if assertions are off.
            ends += filter(None, [pump.task])
        try:  # a node that closes handles no more messages
            await asyncio.wait(ends, return_when=asyncio.FIRST_COMPLETED)
        finally:
            waiting.cancel()
