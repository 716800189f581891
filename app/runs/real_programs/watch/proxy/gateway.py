"""Submits real messages to the run, and reports when the simulation delivers them."""

import asyncio
from collections.abc import AsyncIterator, Callable
from typing import Any, Literal

import msgspec
from msgspec.structs import replace

from app.base.config.watch_limits import (
    DEFAULT_BODY_CHARS,
    MAX_DELAYED_BYTES,
    MAX_MESSAGE_BYTES,
    HistoryBudget,
)
from app.base.reports.plaintext import print_error
from app.runs.real_programs.realtime.run import RealTimeRun
from app.runs.real_programs.watch.bodies.keeper import BodyKeeper
from app.runs.real_programs.watch.history import WatchSource
from app.runs.real_programs.watch.proxy import blind_spots
from app.runs.real_programs.watch.proxy.observer import Observed, Observer
from app.runs.real_programs.watch.redaction import Redactor
from engine.base.commands.vocabulary import Duration, ScenarioCommand
from engine.base.duration import SECOND
from engine.base.printable import clean
from engine.runtime.trace.trace import Noted
from scenarios.real_programs.proxy.failures import Failure
from scenarios.real_programs.proxy.messages import Message, Side
from scenarios.real_programs.proxy.notes import Forward
from scenarios.real_programs.proxy.scenario import has_running_tasks, is_undisturbed, messages_in_transit
from scenarios.real_programs.proxy.summaries import summarize

Deliver = Callable[[Failure | None], None]
"""Forwards a message, or the given failure in its place. It must not submit anything."""


class Transit:
    """A message in the simulated network. It may be delivered any number of times."""

    def __init__(self, size: int, deliver: Deliver | None) -> None:
        self.size = size
        self.is_delivered = False
        self._outcomes: asyncio.Queue[Failure | Literal["settled"] | None] = asyncio.Queue()
        self.deliver = deliver or self._outcomes.put_nowait

    def settle(self) -> None:
        """Record that no delivery follows."""
        self._outcomes.put_nowait("settled")

    async def deliveries(self) -> AsyncIterator[Failure | None]:
        """Yield for each delivery the failure that replaces it. Only a transit without a `deliver` function yields."""
        while (outcome := await self._outcomes.get()) != "settled":
            yield outcome


class Gateway(WatchSource):
    """The source of a proxy's run. When the run has ended, messages pass at once.

    `body_limit` is the number of characters to keep of each message.
    """

    ended_notice = "The proxy has stopped. You can rewind and save the run."

    def __init__(
        self, redactor: Redactor, budget: HistoryBudget | None = None, *, body_limit: int = DEFAULT_BODY_CHARS
    ) -> None:
        super().__init__(budget)
        self.observer = Observer(redactor)
        self.is_idle = asyncio.Event()
        """Set while no message is in transit."""
        self.is_idle.set()
        self._has_ended = False
        self._transits: dict[int, Transit] = {}
        self._delayed_bytes = 0
        self._notices: set[str] = set()
        self.bodies = BodyKeeper(redactor, self.notify, body_limit)

    async def open(self, run: RealTimeRun) -> None:
        await super().open(run)
        self.bodies.open(run)

    async def close(self) -> None:
        for number, transit in list(self._transits.items()):
            if not self._has_ended:  # the run has failed, but the programs continue
                transit.deliver(None)
            self._settle(number)
        await self.bodies.close()

    def on_finish(self) -> None:
        self._report_equal_clients()
        self.report_end("before the watch ended")

    def on_note(self, note: Noted) -> None:
        super().on_note(note)
        if isinstance(note.data, Forward) and (transit := self._transits.get(note.data.packet.message.number)):
            if transit.is_delivered:  # A fault has duplicated it, so the program may answer twice.
                self.observer.requests.expect_another_reply(note.data.packet.message.number)
            transit.is_delivered = True
            transit.deliver(note.data.packet.failure)

    def on_tick(self) -> None:
        self._settle_finished()
        self._report_equal_clients()
        super().on_tick()

    def _report_equal_clients(self) -> None:
        if self.observer.has_equal_clients:
            self.report_blind_spot(blind_spots.EQUAL_CLIENTS)

    def _settle_finished(self) -> None:
        if self._transits:
            for number in self._transits.keys() - messages_in_transit(self._run.sim):
                self._settle(number)

    @property
    def is_transparent(self) -> bool:
        """Whether no fault can apply now. Forwarding a message before it is decoded then saves the client time."""
        sim = self._run.sim
        return not self._transits and sim.next_command_time > sim.now + SECOND and is_undisturbed(sim)

    def offer(self, observed: Observed, size: int, deliver: Deliver | None = None) -> Transit:
        """Send a message of `size` bytes through the simulation. Without a fault, it is delivered during this call."""
        transit = Transit(size, deliver)
        if self._delayed_bytes + size > MAX_DELAYED_BYTES:
            self.notify(f"More than {MAX_DELAYED_BYTES // 1_000_000} MB are delayed, so further messages pass at once")
            self.record(observed)
        elif self._admit(text := self._attach_body(observed).to_json()):
            self._transits[observed.message.number] = transit
            self._delayed_bytes += size
            self.is_idle.clear()
            self._run.submit([ScenarioCommand("says", (observed.sender, text))])
            if self._run.is_live:  # otherwise `close` delivers it
                self._settle_finished()
            return transit
        transit.deliver(None)
        transit.settle()
        return transit

    def record(self, observed: Observed) -> None:
        """Record a message that the caller forwards itself. No fault applies to it."""
        self._submit("says", observed.sender, self._attach_body(observed.changed(is_exempt=True)).to_json())

    def record_oversized(self, sender: Side, outline: Any, request: Observed | None = None) -> None:
        """Record a message over the size limit, which the caller has forwarded."""
        note = f"more than {MAX_MESSAGE_BYTES // 1_000_000} MB"
        self.report_blind_spot(blind_spots.undecoded_message(note))
        self.record(self.observer.message(sender, outline, request=request).with_content(f"({note})"))

    def report_response(self, request: Observed, headers: dict[str, str]) -> None:
        """Record the redacted `headers` of a response to `request` whose body is a stream, or is empty."""
        if self.budget.is_tight:
            headers = _pseudo_headers(headers)
        self._submit("responds", request.message.number, msgspec.json.encode(headers).decode())

    def report_close(self, request: Observed, reason: str, *, is_stream: bool = False) -> None:
        """Record that the HTTP exchange of `request` ended without its last reply."""
        self.observer.requests.close(request.message.number)
        self._submit("closes", request.message.number, "stream" if is_stream else "connection", reason)

    def report_interruption(self, request: Observed, reason: str, retry: int, *, is_stream: bool) -> None:
        """Record that the stream of `request` ended, and that its client may resume it after `retry` µs."""
        self.observer.requests.close(request.message.number)
        kind = "stream" if is_stream else "connection"
        self._submit("interrupts", request.message.number, kind, Duration(retry), reason)

    def report_resumption(self, request: Observed) -> None:
        """Record that the server has accepted a request that resumes the stream of `request`."""
        self.observer.requests.expect_another_reply(request.message.number)  # The server may replay its reply.
        self._submit("resumes", request.message.number)

    def report_standard_error(self, omitted: int, text: str) -> None:
        """Record redacted lines of the server's standard error, which follow `omitted` bytes."""
        if text.strip():
            self._submit("logs", omitted, text)

    def report_end(self, reason: str) -> None:
        """Record that no more messages follow. `reason` completes a sentence about a call without a reply."""
        if not self._has_ended and has_running_tasks(self._run.sim):
            self.report_blind_spot(blind_spots.RUNNING_TASKS)
        self._submit("ends", reason)
        self._has_ended = True

    def notify(self, text: str) -> None:
        """Show `text` in the Events pane, once."""
        if self._is_new(text):
            self._submit("notice", clean(self.observer.redactor.text(text)))

    def advise(self, text: str, address: str = "") -> None:
        """Say once why a login may fail, on the screen or on standard error. The last sentence is the fix.

        `address` is a public one that the user must copy from the fix, so its generated words stay readable.
        """
        if self._is_new(text):
            shown = clean(self.observer.redactor.text(text, keep=(address,)))
            self._submit("advice", shown)
            if self._run.is_headless:
                print_error(f"warning: {shown}")

    def _attach_body(self, observed: Observed) -> Message:
        """Return the message for the command, and attach what that does not hold."""
        message = observed.message
        if self._has_ended or not self._run.is_live:
            return message
        if self.budget.is_tight:
            self.bodies.keep(message.attachment_key, observed.body, message.headers)
            return replace(
                message,
                content="",
                full_size=message.full_size or len(message.content.encode()),
                has_attachment=True,
                summary=summarize(message),
                headers=_pseudo_headers(message.headers),
            )
        if observed.body.exceeds_excerpt:
            self.bodies.keep(message.attachment_key, observed.body)
            return replace(message, has_attachment=True)
        return message

    def _is_new(self, notice: str) -> bool:
        if self._has_ended or notice in self._notices:
            return False
        self._notices.add(notice)
        return True

    def _submit(self, name: str, *args: str | int | Duration) -> None:
        if self._admit(str(args[-1])):
            self._run.submit([ScenarioCommand(name, args)])

    def _admit(self, text: str) -> bool:
        """Count a command with this text, and return whether it can be submitted."""
        self.budget.count(len(text))
        return not self._has_ended and self._run.is_live

    def _settle(self, number: int) -> None:
        transit = self._transits.pop(number)
        self._delayed_bytes -= transit.size
        transit.settle()
        if not self._transits:
            self.is_idle.set()


def _pseudo_headers(headers: dict[str, str]) -> dict[str, str]:
    """Return the request line or the status."""
    return {name: value for name, value in headers.items() if name.startswith(":")}
