"""Adds a stdio server's standard error to the calls during which the server wrote it."""

import re
from collections.abc import Iterable, Iterator
from itertools import islice

from msgspec.structs import replace

from engine.base.viewdata.main_view import CallMessage, CallRow
from engine.base.viewdata.main_view.calls import STANDARD_ERROR
from engine.base.viewdata.short_forms import short_form
from scenarios.real_programs.proxy.calls import call_key
from scenarios.real_programs.proxy.endpoint import Endpoint
from scenarios.real_programs.proxy.run import ProxyRun

MAX_LOG_CHARS = 16_000  # of one call
MAX_CANDIDATES = 4  # of the oldest running calls, and of the newest
SHARED = "written while several calls were running"
OMITTED = "… (earlier output is omitted)\n"
_EXCEPTION = re.compile(r"\b\w{0,60}(?:Error|Exception): .*")


def log_standard_error(sim: ProxyRun, client: Endpoint, server: Endpoint, text: str, *, is_cut: bool) -> None:
    """Add `text` to the calls that `server` is running, or else to a row of its own. `is_cut` refers to its start."""
    rows = {
        row.key: row
        for numbers in (iter(client.calls), reversed(client.calls))
        for row in islice(_running_calls(sim, server, numbers), MAX_CANDIDATES)
    }
    for row in rows.values():
        sim.calls.update(row.key, messages=_with_text(sim, row, text, is_cut, SHARED if len(rows) > 1 else ""))
    if rows:
        return
    key = f"standard error {client.sent + server.sent}"  # one row for all output between two messages
    row = sim.calls.get(key) or CallRow(
        key, sim.now, sim.now, server.name, STANDARD_ERROR.lower(), status="sent", outcome="logged", agent=server.id
    )
    sim.calls.add(row)
    messages = _with_text(sim, row, text, is_cut, "")
    sim.calls.update(key, messages=messages, arguments=messages[0].summary, event=sim.events)


def _running_calls(sim: ProxyRun, server: Endpoint, numbers: Iterable[int]) -> Iterator[CallRow]:
    """Yield the rows of the calls that `server` has received and not answered."""
    for number in filter(server.arrivals.__contains__, numbers):
        row = sim.calls.get(call_key(sim, number))
        if row and not any(message.title == "Reply" for message in row.messages):
            yield row


def _with_text(sim: ProxyRun, row: CallRow, text: str, is_cut: bool, note: str) -> tuple[CallMessage, ...]:
    """Return the messages of `row`, with `text` at the end of its standard error."""
    earlier = row.standard_error or CallMessage(STANDARD_ERROR, sim.now, tone="dim")
    body = f"{earlier.body}\n{text}" if earlier.body and not is_cut else text
    if is_cut or len(body) > MAX_LOG_CHARS:
        body = OMITTED + body[len(OMITTED) - MAX_LOG_CHARS :]
    exception = _EXCEPTION.search(body)  # Python prints the root cause first
    summary = exception[0] if exception else text.rstrip().rpartition("\n")[2]
    log = replace(earlier, body=body, summary=short_form(summary.strip()), note=note or earlier.note)
    if not earlier.body:
        return (*row.messages, log)
    return tuple([log if message is earlier else message for message in row.messages])
