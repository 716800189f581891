"""Measures the CPU time to draw and to filter a long list of calls while new calls arrive."""

import json
import statistics

from engine.base.viewdata.main_view import CallMessage, CallRow
from engine.runtime.trace.call_log import CallLog
from tests.benchmarks.figures import Figure, cpu_seconds, interleaved, median_ratio
from tests.support.watching import tool_call, tool_result
from widgets.kit.viewport import Viewport
from widgets.main_view.kinds.calls.view import draw

FEW, MANY = 100, 50_000
WIDTH, HEIGHT = 118, 20
REPETITIONS = 15
TYPED = "order-4999"


def measure() -> list[Figure]:
    short, long = _log_of(FEW), _log_of(MANY)
    times = interleaved({"short": lambda: _frame_ms(short), "long": lambda: _frame_ms(long)}, REPETITIONS)
    keys = [_frame_ms(long, TYPED[:length]) for length in range(1, len(TYPED) + 1)]
    filtered = [_frame_ms(long, TYPED) for _ in range(REPETITIONS)]
    return [
        Figure(f"the list of {MANY:,} calls", statistics.median(times["long"]), "ms"),
        Figure(f"compared with {FEW} calls", median_ratio(times["long"], times["short"]), "×"),
        Figure("with a filter", statistics.median(filtered), "ms"),
        Figure("the slowest key while a filter is typed", max(keys), "ms"),
    ]


def _log_of(calls: int) -> CallLog:
    log = CallLog()
    for _ in range(calls):
        _add_call(log)
    return log


def _add_call(log: CallLog) -> None:
    number = len(log)
    start = number * 10_000
    bodies = {
        "Request": tool_call(number, note="Leave the parcel at the door. " * 5),
        "Reply": tool_result(number, "It was charged. " * 10 + f"See order-{number}."),
    }
    messages = tuple([CallMessage(title, start, json.dumps(body)) for title, body in bodies.items()])
    log.add(CallRow(f"call {number}", start, start + 3_000, "client", "charge", "cents=500", messages=messages))


def _frame_ms(log: CallLog, text: str = "") -> float:
    def frame() -> None:
        calls = log.view(0)
        draw(calls.filter_rows(text).view if text else calls, WIDTH, HEIGHT, Viewport())

    _add_call(log)
    return cpu_seconds(frame) * 1000
