"""Attributes the time on the critical paths of a window to agents.

An event's cause is the last thing that it waited for, such as the vote that completes a quorum. So following causes
back from a result gives its critical path, and a message that causes nothing is on none.
"""

from collections.abc import Collection, Iterator

from engine.analysis.detector import Report, TraceDetector
from engine.analysis.window import LOST, Window
from engine.runtime.events import CAUSE, KIND, SENT, SOURCE, TIME

MIN_SHARE = 0.5  # of the time on the chains of causes, for a slow agent to be the bottleneck
MIN_MESSAGES = 20
MAX_SLOW_AGENTS = 8  # with more, none of them dominates


def critical_path_share(window: Window, agents: Collection[int]) -> float:
    """Return the share of the time on critical paths that went into the work and the messages of `agents`."""
    causes = {event[CAUSE] for event in (*window.messages, *window.work)}
    work, chosen = set(map(id, window.work)), set(agents)
    own = total = 0
    for index, event in window.numbered():
        if index in causes and (event[KIND] < LOST or id(event) in work):
            duration = event[TIME] - event[SENT]
            total += duration
            if event[SOURCE] in chosen:
                own += duration
    return own / total if total else 0.0


class CriticalPath(TraceDetector):
    """Reports a slow agent that the others wait for. A slow agent outside the quorum is not a bottleneck."""

    def read(self, window: Window) -> Iterator[Report]:
        if len(window.messages) < MIN_MESSAGES or len(window.slow_agents) > MAX_SLOW_AGENTS:
            return
        for agent, since in window.slow_agents.items():
            if (share := critical_path_share(window, [agent])) >= MIN_SHARE:
                text = f"{window.sim.names[agent]} limits progress: it takes {share:.0%} of the time on critical paths."
                yield (
                    ("critical path", agent),
                    window.finding("bottleneck", [agent], since, text, type="critical-path", critical_path_share=share),
                )
