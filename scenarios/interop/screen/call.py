"""The diagram of the tool call that a story follows: its attempts, its key and the fate of each result."""

from engine.base.duration import SECOND
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Words
from engine.runtime.events import KIND, MESSAGE, SENT, SOURCE, TARGET
from engine.views.messages.traffic import FATES
from scenarios.interop.commentary.stories import LostResult
from scenarios.interop.protocol.messages.envelopes import request_id, subject_of
from scenarios.interop.protocol.messages.mcp import CallTool, ToolResult
from scenarios.interop.queries.run import InteropRun

MAX_EVENTS = 1_500  # read from the trace per frame
MAX_ARROWS = 8
ARROW_WIDTH = 28


def call_diagram(sim: InteropRun, story: LostResult) -> Words | None:
    """Return an arrow for each message of the call, or None if its first attempt is no longer in the trace."""
    key = f"{story.task_id}.{story.step}"
    ended = [(event, FATES.get(event[KIND])) for _, event in sim.trace.ring.newest(MAX_EVENTS)]
    messages = [
        (event, fate)
        for event, fate in (*ended, *[(event, "in flight") for event in sim.calendar])
        if isinstance(event[MESSAGE], CallTool | ToolResult)
        and subject_of(event[MESSAGE].id) == key
        and story.agent in (event[SOURCE], event[TARGET])
    ]
    messages.sort(key=lambda message: message[0][SENT])
    if not messages or messages[0][0][MESSAGE].id != request_id(key, 1):
        return None
    lines: list[tuple[str, Tone]] = []
    execution = next((event[SENT] for event, _ in messages if event[SOURCE] == story.server), None)
    for event, fate in messages[-MAX_ARROWS:]:
        is_lost, state = fate not in ("arrived", "in flight"), "" if fate == "arrived" else f" {fate}"
        if event[SOURCE] == story.agent:
            label = f" {story.tool if event is messages[0][0] else 'retry'}, key {key}{state} "
            arrow = f"├{label:─^{ARROW_WIDTH}}{'✕' if is_lost else '▶'}│"
        else:
            action = "ran it, stored the key" if event[SENT] == execution else "knew the key, ran nothing"
            arrow = f"│{'✕' if is_lost else '◀'}{f' result{state} ':─^{ARROW_WIDTH}}┤ {action}"
        lines.append((f"{event[SENT] / SECOND:7.2f}s {arrow}", "bad" if is_lost else "plain"))
    lanes = f"{'':6}{story.name:<{ARROW_WIDTH + 3}}{sim.names[story.server]}"
    return Words(story.call.capitalize(), ((lanes, "accent"), *lines))
