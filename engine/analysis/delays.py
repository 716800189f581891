"""Finds slow senders, slow links and saturated links from the delays of messages."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from operator import itemgetter
from statistics import median_low
from typing import TYPE_CHECKING, NamedTuple

from engine.analysis.concurrent import MIN_COMPARED, SLOW_RATIO, ConcurrentTraffic, reference_of
from engine.analysis.detector import Report, TraceDetector
from engine.analysis.findings import Finding
from engine.analysis.outliers import highest_stretch, rising_share, z_score
from engine.analysis.window import TracePoint, Window, origin_of
from engine.base.duration import NEVER, brief_duration, seconds
from engine.base.plural import abbreviate_list
from engine.base.quantiles import quantile
from engine.runtime.events import NUMBER, SENT, SOURCE, TARGET, TIME, Event

if TYPE_CHECKING:
    from engine.simulation import Simulation

MIN_Z_SCORE = 5.5  # standard errors by which slow messages exceed the others
QUEUED_RATIO = 3  # a message may have been queued if it takes this multiple of the delay without load
QUEUE_SAMPLES = 12  # late messages of a link that are tested for a growing queue
MIN_RISING_SHARE = 0.9
MAX_TRACKED_LINKS = 2_000

Link = tuple[int, int]


class Slowness(NamedTuple):
    """A stretch of slow `messages`, with their median `delay` and the `usual` one in µs."""

    messages: Sequence[Event]
    delay: int
    usual: int

    @property
    def evidence(self) -> dict[str, float]:
        return {"latency": seconds(self.delay), "peer_latency": seconds(self.usual), "messages": len(self.messages)}


class SlowMessages(TraceDetector):
    """Reports an agent whose messages are slow as an anomaly, and a slow link as a bottleneck."""

    def read(self, window: Window) -> Iterator[Report]:
        limit = SLOW_RATIO * window.typical_delay
        if not window.delays or window.delays[-1] <= limit:
            return
        late = [event for event in window.timed_messages if event[TIME] - event[SENT] > limit]
        comparison = _Comparison(window, late)
        slow_links: dict[Link, Slowness] = {}
        for sender in dict.fromkeys([event[SOURCE] for event in late]):
            messages = window.timed_by_sender[sender]
            slowness = comparison.test(messages)
            if slowness is not None and _affects_all_links(slowness, messages):
                window.slow_agents[sender] = origin_of(slowness.messages[0])
                yield ("slow", sender), self._slow_agent(window, sender, slowness)
        for link, messages in _links_of(window, late).items():
            if (slowness := comparison.test(messages)) is not None:
                slow_links[link] = slowness
        for links in group_by_shared_agent(slow_links):
            first = min([slow_links[link] for link in links], key=lambda one: one.messages[0][SENT])
            agents, subject = describe_links(window, links)
            text = f"Messages on {subject} take {brief_duration(first.delay)}, against {brief_duration(first.usual)}"
            moment = origin_of(first.messages[0])
            yield (
                ("slow link", *sorted(agents)),
                window.finding("bottleneck", agents, moment, f"{text} elsewhere.", type="slow-link", **first.evidence),
            )

    def _slow_agent(self, window: Window, agent: int, slowness: Slowness) -> Finding:
        text = (
            f"{window.sim.names[agent]} is slow: its messages take {brief_duration(slowness.delay)}, "
            f"against {brief_duration(slowness.usual)} for the others."
        )
        return window.finding("anomaly", [agent], window.slow_agents[agent], text, type="slow", **slowness.evidence)


class _Comparison:
    """Tests whether some messages of a window are slower than the rest."""

    def __init__(self, window: Window, late: Sequence[Event]) -> None:
        self._window, self._late = window, late
        senders = [[event[TIME] - event[SENT] for event in own] for own in window.timed_by_sender.values()]
        self._typical, self._usual = reference_of(senders)

    @cached_property
    def _traffic(self) -> ConcurrentTraffic:
        return ConcurrentTraffic(self._window, self._late)

    def test(self, messages: Sequence[Event]) -> Slowness | None:
        """Return the slow stretch of `messages`, which have one sender, or None if there is none."""
        messages = sorted(messages, key=itemgetter(SENT))
        delays = [event[TIME] - event[SENT] for event in messages]
        stretch = highest_stretch(delays, round(SLOW_RATIO * self._typical))
        messages, delays = messages[stretch], delays[stretch]
        if not delays or len(self._usual) < MIN_COMPARED or z_score(delays, self._usual) < MIN_Z_SCORE:
            return None
        usual = self._traffic.delay_of_others(messages)
        return None if usual is None else Slowness(messages, median_low(delays), usual)


def _affects_all_links(slowness: Slowness, messages: Sequence[Event]) -> bool:
    """Return whether the slowness is not confined to one of several links on which the agent sends `messages`."""
    limit = SLOW_RATIO * slowness.usual
    late = {event[TARGET] for event in slowness.messages if event[TIME] - event[SENT] > limit}
    prompt = {
        event[TARGET]
        for event in messages
        if event[TIME] - event[SENT] <= limit and event[SENT] >= slowness.messages[0][SENT]
    }
    return len(late) > 1 or prompt <= late


def _links_of(window: Window, late: Sequence[Event]) -> dict[Link, list[Event]]:
    """Return all messages of each link that has a `late` one, except the links of slow agents."""
    links: dict[Link, list[Event]] = {
        (event[SOURCE], event[TARGET]): [] for event in late if event[SOURCE] not in window.slow_agents
    }
    for event in window.timed_messages if links else ():
        if (messages := links.get((event[SOURCE], event[TARGET]))) is not None:
            messages.append(event)
    return links


def group_by_shared_agent(links: Collection[Link]) -> Iterator[list[Link]]:
    """Divide `links` into groups that each have an agent in common, largest first."""
    remaining = list(links)
    while remaining:
        [(agent, _)] = Counter([end for link in remaining for end in link]).most_common(1)
        yield [link for link in remaining if agent in link]
        remaining = [link for link in remaining if agent not in link]


def describe_links(window: Window, links: Sequence[Link]) -> tuple[list[int], str]:
    """Return the agents to name for a group of `links`, and a phrase for it. Several links are named by their hub."""
    hub, *others = [agent for agent, _ in Counter([end for link in links for end in link]).most_common()]
    name, other_names = window.sim.names[hub], abbreviate_list(window.names(sorted(others)))
    if len(links) == 1:
        return [hub, *others], f"the link from {name} to {other_names}"
    if len(others) == 1:
        return [hub, *others], f"the link between {name} and {other_names}"
    return [hub], f"the links between {name} and {other_names}"


class _LateMessage(NamedTuple):
    number: int
    origin: TracePoint
    delay: int


class SaturatedLinks(TraceDetector):
    """Reports a link on which a queue builds up: each message waits longer than those before it."""

    def __init__(self, sim: Simulation) -> None:
        self._unloaded_delay = NEVER  # µs; the lowest first quartile of any window
        self._late: dict[Link, list[_LateMessage]] = {}  # the latest of each link

    def read(self, window: Window) -> Iterator[Report]:
        if not window.delays:
            return
        self._unloaded_delay = min(self._unloaded_delay, max(1, quantile(window.delays, 0.25)))
        growing = {link: self._late[link] for link in self._add_late_messages(window) if self._is_growing(link)}
        for links in group_by_shared_agent(growing):
            samples = max([growing[link] for link in links], key=lambda one: one[-1].delay)
            moment, before, after = samples[0].origin, samples[0].delay, samples[-1].delay
            agents, subject = describe_links(window, links)
            text = (
                f"Messages queue up on {subject}: "
                f"their delay grew from {brief_duration(before)} to {brief_duration(after)}."
            )
            evidence = {"latency": seconds(after), "earlier_latency": seconds(before), "links": len(links)}
            yield (
                ("saturated link", *sorted(agents)),
                window.finding("bottleneck", agents, moment, text, type="saturated-link", **evidence),
            )

    def _add_late_messages(self, window: Window) -> list[Link]:
        """Record the late messages of `window`, and return their links."""
        limit = QUEUED_RATIO * self._unloaded_delay
        if window.delays[-1] <= limit:
            return []
        if len(self._late) > MAX_TRACKED_LINKS:
            self._late.clear()
        late = defaultdict(list)
        for event in window.timed_messages:
            if event[TIME] - event[SENT] > limit:
                late[event[SOURCE], event[TARGET]].append(event)
        for link, messages in late.items():
            # In order of sending, because the order of arrival favours rising delays. Spread over the window, because
            # the growth from one message to the next can be smaller than the jitter.
            spread = sorted(messages, key=itemgetter(NUMBER))[:: max(1, len(messages) // QUEUE_SAMPLES)]
            samples = [_LateMessage(event[NUMBER], origin_of(event), event[TIME] - event[SENT]) for event in spread]
            self._late[link] = sorted([*self._late.get(link, ()), *samples])[-QUEUE_SAMPLES:]
        return list(late)

    def _is_growing(self, link: Link) -> bool:
        delays = [message.delay for message in self._late[link]]
        return len(delays) == QUEUE_SAMPLES and delays[-1] > delays[0] and rising_share(delays) >= MIN_RISING_SHARE
