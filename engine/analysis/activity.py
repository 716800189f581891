"""Finds agents that send much less than their peers."""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence
from operator import itemgetter
from typing import TYPE_CHECKING, Any

from engine.analysis.detector import Report, TraceDetector
from engine.analysis.patterns import PIPELINE
from engine.analysis.window import CUT, DROPPED, HELD, LOST, TracePoint, Window, origin_of
from engine.base.plural import plural
from engine.declarations.describe import kind_of
from engine.declarations.envelope import Envelope
from engine.runtime.events import CAUSE, KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Event

if TYPE_CHECKING:
    from engine.simulation import Simulation

MIN_MISSED_SENDS = 16  # how often a typical peer sends before an agent that sends nothing counts as silent
MIN_OMITTED = 48  # messages of one kind that each peer sends before an agent that sends none counts as silent
MIN_OMITTING_WINDOWS = 3
MIN_IGNORED = 8  # consecutive requests
MIN_ANSWERED_SHARE = 0.95  # by the peers, for a kind of message to count as a request
MIN_ANSWERED = 16


class Unresponsive(TraceDetector):
    """Reports an agent that does not take the messages that reach it."""

    def read(self, window: Window) -> Iterator[Report]:
        refused: dict[int, list[Event]] = {}
        for event in window.undelivered:
            if event[KIND] in (DROPPED, HELD) and not _has_expired(event):
                refused.setdefault(event[TARGET], []).append(event)
        for agent, messages in refused.items():
            if agent in window.sim.lifecycle.left:
                continue
            moment = TracePoint(window.start.event + window.events.index(messages[0]), messages[0][TIME])
            text = f"{window.sim.names[agent]} is silent: it did not process {plural(len(messages), 'message')}."
            yield (
                ("silent", agent),
                window.finding("anomaly", [agent], moment, text, type="silent", unprocessed=len(messages)),
            )


def _has_expired(event: Event) -> bool:
    message = event[MESSAGE]
    return isinstance(message, Envelope) and message.purpose == "expiring" and event[TIME] > message.expires


class Silence(TraceDetector):
    """Reports an agent that sends nothing while its peers keep sending."""

    def __init__(self, sim: Simulation) -> None:
        self._last_sent: dict[int, TracePoint] = {}
        self._missed: dict[int, int] = {}  # how often a typical peer has sent since then

    def read(self, window: Window) -> Iterator[Report]:
        for agent, messages in window.sent_by.items():
            self._last_sent[agent] = origin_of(max(messages, key=itemgetter(SENT)))
            self._missed[agent] = 0
        received = Counter([event[TARGET] for event in window.messages if self._awaits_answer(event)])
        for role, members in window.members.items():
            if len(members) > 1 and window.pattern != PIPELINE:  # the last stage of a pipeline sends nothing
                yield from self._read_role(window, role, members, received)

    def _awaits_answer(self, message: Event) -> bool:
        """Return whether `message` has reached its target, which has sent nothing since."""
        last_sent = self._last_sent.get(message[TARGET])
        return message[KIND] not in (LOST, CUT) and (last_sent is None or message[TIME] > last_sent.time)

    def _read_role(self, window: Window, role: str, members: Sequence[int], received: Counter[int]) -> Iterator[Report]:
        by_activity = sorted(members, key=lambda agent: len(window.sent_by.get(agent, ())))
        typical = by_activity[len(members) // 2]
        messages = window.sent_by.get(typical, [])
        send_times = sorted({event[SENT] for event in messages})
        one_per_cause = {event[CAUSE]: event for event in messages}.values()
        unprompted = len({event[SENT] for event in one_per_cause if window.trigger(event) is None})
        for agent in members if send_times else ():
            since = self._last_sent.get(agent)
            quiet_from = since.time if since else window.sim.lifecycle.joined.get(agent, 0)
            peer_sends = len(send_times) - bisect_right(send_times, quiet_from)
            # An agent that gets no requests has nothing to answer, and an idle one has no work left. One that has
            # joined and sent nothing yet may still be starting up.
            is_starting = since is None and agent in window.sim.lifecycle.joined
            occasions = received[agent] + (0 if is_starting or window.is_idle(agent) else unprompted)
            self._missed[agent] = missed = self._missed.get(agent, 0) + min(peer_sends, occasions)
            # Of only two agents, one may be a standby that has little to send.
            if missed >= MIN_MISSED_SENDS * (1 if len(members) > 2 else 4) and agent not in window.slow_agents:
                since = self._last_sent.setdefault(agent, window.start)
                text = (
                    f"{window.sim.names[agent]} is silent: it sent nothing while a typical {role} sent {missed} times."
                )
                yield (
                    ("silent", agent),
                    window.finding("anomaly", [agent], since, text, type="silent", peer_sends=missed),
                )


class OmittedMessages(TraceDetector):
    """Reports the only agent of a role that does not send some kind of message, although it sends others.

    An agent that sends a kind of its own, as a leader does, has other duties than its peers and is not reported.
    """

    def __init__(self, sim: Simulation) -> None:
        # By agent and kind: since when, in how many windows, and how many the least active peer sent.
        self._omitted: dict[tuple[int, str], tuple[TracePoint, int, int]] = {}

    def read(self, window: Window) -> Iterator[Report]:
        for agent, kind in list(self._omitted):
            role = window.roles[agent]
            senders = window.senders_by_kind.get((role, kind), {})
            if agent in senders or 0 < len(senders) < len(window.members.get(role, ())) - 1:
                del self._omitted[agent, kind]
        for (role, kind), senders in window.senders_by_kind.items():
            members = window.members.get(role, ())
            if len(senders) < 2 or len(senders) != len(members) - 1 or window.pattern == PIPELINE:
                continue
            agent = next(agent for agent in members if agent not in senders)
            since, windows, missed = self._omitted.pop((agent, kind), (window.start, 0, 0))
            if agent not in window.sent_by or agent in window.slow_agents or _has_own_duties(window, agent):
                continue
            if _has_reason_to_send(window, agent, kind, next(iter(senders))):
                windows, missed = windows + 1, missed + min([_count_sent(window, peer, kind) for peer in senders])
            self._omitted[agent, kind] = since, windows, missed
            if windows >= MIN_OMITTING_WINDOWS and missed >= MIN_OMITTED:
                text = (
                    f"{window.sim.names[agent]} is silent: it sent no {kind} messages "
                    f"while each of its peers sent at least {missed}."
                )
                evidence = {"peer_sends": missed, "message_kind": kind}
                yield ("silent", agent), window.finding("anomaly", [agent], since, text, type="silent", **evidence)


def _count_sent(window: Window, agent: int, kind: str) -> int:
    """Count the messages of `kind` from `agent`, but not the retries that a degraded network causes."""
    if not window.is_network_degraded:
        return window.senders_by_kind[window.roles[agent], kind][agent]
    return len({repr(event[MESSAGE]) for event in window.sent_by[agent] if kind_of(event[MESSAGE]) == kind})


def _has_reason_to_send(window: Window, agent: int, kind: str, peer: int) -> bool:
    """Return whether `peer` sends `kind` unprompted, or in answer to a kind of message that `agent` also gets."""
    trigger = window.trigger(next(event for event in window.sent_by[peer] if kind_of(event[MESSAGE]) == kind))
    if trigger is None:
        return True
    request = kind_of(trigger[MESSAGE])
    return any(event[TARGET] == agent and kind_of(event[MESSAGE]) == request for event in window.messages)


def _has_own_duties(window: Window, agent: int) -> bool:
    """Return whether `agent` sends a kind of message that at most half of its role sends."""
    members = window.members[window.roles[agent]]
    return any(agent in senders and 2 * len(senders) <= len(members) for senders in window.senders_by_kind.values())


class IgnoredRequests(TraceDetector):
    """Reports an agent that does not answer a kind of message that its peers nearly always answer.

    A message is not ignored if the agent passes it on, as a leader does. Nor does a repeat count in a degraded network.
    """

    def __init__(self, sim: Simulation) -> None:
        self._received: Counter[tuple[str, str]] = Counter()  # by role and kind
        self._answered: Counter[tuple[str, str]] = Counter()
        self._ignored: dict[tuple[int, str], tuple[TracePoint, int]] = {}  # by agent and kind: since when, and how many
        self._last_ignored: dict[tuple[int, str], Any] = {}  # the message

    def read(self, window: Window) -> Iterator[Report]:
        if not window.delays or window.pattern == PIPELINE:
            return
        answers = set(map(itemgetter(CAUSE, TARGET), window.messages))
        causes = {cause for cause, _ in answers}
        last_time = window.end.time - 2 * window.delays[-1]  # the answers to later messages may still be in flight
        alone = {members[0] for members in window.members.values() if len(members) == 1}
        skipped = alone | window.slow_agents.keys()
        grown = {}
        for index, event in window.numbered():
            if event[KIND] >= LOST or event[TIME] > last_time or event[TARGET] in skipped:
                continue
            agent, kind = key = event[TARGET], kind_of(event[MESSAGE])
            if (index, event[SOURCE]) in answers:
                # The agent's earlier ignored messages count only now, so that a lasting fault does not hide itself.
                self._received[window.roles[agent], kind] += 1 + self._ignored.pop(key, (None, 0))[1]
                self._answered[window.roles[agent], kind] += 1
            elif index not in causes and not (
                window.is_network_degraded and self._last_ignored.get(key) == event[MESSAGE]
            ):
                self._last_ignored[key] = event[MESSAGE]
                since, count = self._ignored.get(key) or (TracePoint(index, event[TIME]), 0)
                self._ignored[key] = grown[key] = since, count + 1
        fewest = MIN_IGNORED * (2 if window.is_network_degraded else 1)  # outdated requests need no answer
        for (agent, kind), (since, count) in grown.items():
            if count >= fewest and (agent, kind) in self._ignored and self._do_peers_answer(window, agent, kind):
                text = (
                    f"{window.sim.names[agent]} is silent: it ignored {count} {kind} messages, which its peers answer."
                )
                evidence = {"ignored": count, "message_kind": kind}
                yield ("silent", agent), window.finding("anomaly", [agent], since, text, type="silent", **evidence)

    def _do_peers_answer(self, window: Window, agent: int, kind: str) -> bool:
        role = window.roles[agent]
        answered = self._answered[role, kind]
        if answered < max(MIN_ANSWERED, MIN_ANSWERED_SHARE * self._received[role, kind]):
            return False
        peers = [peer for peer in window.members.get(role, ()) if peer != agent]
        return 3 * sum([(peer, kind) in self._ignored for peer in peers]) < len(peers) and len(peers) > 1
