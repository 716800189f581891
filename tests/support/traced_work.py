"""Computes the values of the summary in Metrics from the notes and messages of a run.

Nothing here reads a meter, a `Work` or the state of an agent, so a test can find an error in those. The rules cover the
demos under crashes, partitions, loss and latency. Times are in µs.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from copy import copy
from itertools import pairwise
from typing import NamedTuple

from engine.base.commands.vocabulary import Partition
from engine.base.duration import SECOND
from engine.runtime.events import KIND, MESSAGE, SENT, TIME, Kind
from scenarios.auction.params import Task
from scenarios.scaling.messages import Submit
from tests.support.compliance import CHUNK_EVENTS

STOPS = ("crash", "failed", "leave")


class Trace:
    """All notes and events of a run, of which `sim.trace` keeps only the latest. It also has the `Quiet` notes."""

    def __init__(self, sim, end):
        """Run `sim`, which has not started, until `end`."""
        self.notes, events = list(sim.trace.notes), []
        sim.note_listeners.append(self.notes.append)
        while sim.now < end:
            sim.run(end / SECOND, CHUNK_EVENTS)
            events += map(sim.trace.ring.at, range(len(events) + 1, sim.events + 1))
        self.params, self.names, self.now = sim.params, list(sim.names), end
        self.commands = [(event[TIME], event[MESSAGE]) for event in events if event[KIND] == Kind.COMMAND]
        self.messages = [(event[SENT], event[MESSAGE]) for event in events if event[KIND] <= Kind.DROPPED]
        """The time of sending and the content of each message that has arrived or was lost."""

    def until(self, time):
        """Return the trace up to `time`, without the effects of a command at that time."""
        part = copy(self)
        part.now = time - (time in dict(self.commands))
        part.notes = [note for note in self.notes if note.time <= part.now]
        return part

    def of(self, *kinds):
        return [note for note in self.notes if note.kind in kinds]

    def count(self, *kinds):
        return len(self.of(*kinds))

    def total(self, kind, field):
        return sum([note.data[field] for note in self.of(kind)])

    def first_by(self, field, *kinds):
        """Return the first note of the `kinds` for each value of `field`."""
        firsts = {}
        for note in self.of(*kinds):
            firsts.setdefault(note.data[field], note)
        return firsts

    def live(self):
        """Return the agents that have not stopped, in order."""
        latest = {note.agent: note.kind for note in self.of(*STOPS, "restart")}
        return [agent for agent in range(len(self.names)) if latest.get(agent) not in STOPS]

    def sides(self):
        """Return the two sides of the partition `NAMES | *`, or all agents as one side if there is none."""
        everyone, changes = set(range(len(self.names))), self.of("partition", "heal")
        if not changes or changes[-1].kind == "heal":
            return [everyone]
        command = dict(self.commands)[changes[-1].time]
        assert isinstance(command, Partition)
        named = {self.names.index(name) for name in str(command.groups[0]).split(",")}
        return [named, everyone - named]

    def open_requests(self, start, *ends):
        """Return the note of kind `start` of each live agent that has recorded none of the `ends` since."""
        latest, live = {note.agent: note for note in self.of(start, *ends)}, self.live()
        return [note for note in latest.values() if note.kind == start and note.agent in live]

    def durations(self, start, end):
        """Return the time of each note of kind `end` since its agent's latest note of kind `start`."""
        started, durations = {}, []
        for note in self.of(start, end):
            if note.kind == start:
                started[note.agent] = note.time
            else:
                durations.append(note.time - started[note.agent])
        return durations


class Reading(NamedTuple):
    """The values of a run from its start to one moment. A value is None if the trace does not give it.

    Attributes:
        done: The completed work.
        level: The waiting work, or the length of the fork.
        delays: The delay of each unit of work, in the order of measurement.
        harms: The count of each harm, in the order of `Work.harms`.
        margin: The usable agents, all agents, and the quorum if there is one.
        gauges: The values of `ScoreboardSpec.gauges`.
        oldest: The time at which the oldest unit in progress arrived.
        completed_delays: The delays of only the completed units, if `delays` also has others. A verdict quotes these.
    """

    done: int
    level: int | None = None
    delays: Sequence[int] | None = None
    harms: Sequence[int | None] | None = None
    margin: tuple[int, ...] = ()
    gauges: tuple[int, ...] = ()
    oldest: int | None = None
    completed_delays: Sequence[int] | None = None


# PBFT and Raft


def read_requests(trace, members, quorum, harms):
    """Read a run in which each client has one request at a time, and the first `members` agents are the replicas."""
    waiting = [note.time for note in trace.open_requests("asked", "answered")]
    usable = max([len(side.intersection(trace.live(), range(members))) for side in trace.sides()])
    delays = trace.durations("asked", "answered")
    return Reading(
        len(delays), len(waiting), delays, harms, (usable, members, quorum), oldest=min(waiting, default=trace.now)
    )


def read_pbft(trace):
    replicas = trace.params.replicas
    return read_requests(trace, replicas, replicas - (replicas - 1) // 3, harms=())


def read_raft(trace):
    """A read is stale if it misses a version that any client had seen before the read began."""
    newest, required, stale = Counter(), {}, 0
    for note in trace.of("asked", "answered"):
        key = note.data.key
        if note.kind == "asked":
            required[note.agent] = newest[key]
        else:
            stale += note.data.call == "read" and note.data.version < required[note.agent]
            newest[key] = max(newest[key], note.data.version)
    return read_requests(trace, trace.params.servers, trace.params.servers // 2 + 1, harms=(stale,))


# Gossip


def read_gossip(trace):
    """The demo publishes versions of one update. An agent keeps its version in a crash."""
    published = trace.of("rumour")
    texts = {note.data.text for note in published}
    received = [note.data.text in texts for note in trace.of("heard") if note.agent != note.data.origin]
    held, live = {note.agent: note.data.version for note in trace.of("heard")}, trace.live()
    informed = sum([held.get(agent) == published[-1].data.version for agent in live])
    lowest = min([held.get(agent, 0) for agent in live])
    return Reading(
        done=sum(received),
        level=len(live) - informed if informed else 0,  # nobody waits for an update that no live agent has
        delays=spread_times(trace),
        harms=(received.count(False),),
        margin=(informed, len(live)),
        oldest=min([note.time for note in published if note.data.version > lowest], default=trace.now),
    )


def spread_times(trace):
    """Return the time that each version took to reach all live agents.

    A later version counts too. A version is not timed if it is superseded while it cannot reach another agent.
    """
    held, spreading, delays = Counter(), {}, []
    for note in trace.of("rumour", "heard"):
        then, version = trace.until(note.time), note.data.version
        live = then.live()
        if note.kind == "rumour":
            versions = [held[agent] for agent in live] if len(then.sides()) == 1 else [0]
            spreading = {old: time for old, time in spreading.items() if min(versions) < old <= max(versions)}
            spreading[version] = note.time
            continue
        before, held[note.agent] = held[note.agent], version
        for complete in [one for one in spreading if before < one <= min([held[agent] for agent in live])]:
            delays.append(note.time - spreading.pop(complete))
    return delays


# The auction


def read_auction(trace):
    """A task waits from its release, which the messages about it give, until a manager first ends it."""
    tasks = [getattr(message, "task", None) for _, message in trace.messages]
    released = {task.id: task.released for task in tasks if isinstance(task, Task)}
    ended, began = trace.first_by("task", "ended"), trace.first_by("task", "began")
    outcomes = Counter([note.data.became for note in ended.values()])
    waiting = [task for task, time in released.items() if time <= trace.now and task not in ended]
    started, completed_delays = {}, []
    for note in trace.of("began", "delivered"):
        if note.kind == "began":
            started[note.agent, note.data.task] = note.time
        else:
            completed_delays.append(started[note.agent, note.data.task] - released[note.data.task])
    shilled = 0  # only a Byzantine agent is a shill
    return Reading(
        done=outcomes["done"],
        level=len(waiting),
        delays=[note.time - released[note.data.task] for note in trace.of("began")],
        harms=(shilled, outcomes["expired"], outcomes["refused"], trace.count("lease-lost")),
        oldest=min([released[task] for task in waiting if task not in began], default=trace.now),
        completed_delays=completed_delays,
    )


# Proof of work


def block_of(note):
    """Return the height and the id of the block that `note` is about. The short id alone may not be unique."""
    return note.data.height, note.data.block


def chain_to(tip, mined):
    """Return the blocks from height 1 to `tip`, given the note of each `mined` block."""
    chain = []
    while tip in mined:
        chain.append(tip)
        tip = tip[0] - 1, mined[tip].data.parent
    return chain[::-1]


def read_pow(trace):
    """The best chain is the longest of a live miner, and in a tie the one that most miners follow."""
    mined = {block_of(note): note for note in trace.of("mined")}
    tips = {note.agent: block_of(note) for note in trace.of("adopted")}
    chains = [chain_to(tips.get(miner), mined) for miner in trace.live()]
    best = max(chains, key=lambda chain: (len(chain), chains.count(chain)))
    rivals = [chain for chain in chains if chain != best[: len(chain)]]
    common = min([len(set(chain) & set(best)) for chain in rivals], default=len(best))
    arrivals = {}
    for note in trace.of("adopted", "aside"):
        if note.agent != (origin := mined[block_of(note)]).agent:
            arrivals.setdefault((note.agent, block_of(note)), note.time - origin.time)
    deep = best[: max(0, len(best) - trace.params.confirmations + 1)]
    confirmed = sum([len(note.data.transfers) for note in trace.of("included") if block_of(note) in deep])
    eclipsed, reverted = 0, None  # no fault here is an eclipse, and reverted blocks have no row
    return Reading(
        done=len(best),
        level=len(best) - common,
        delays=list(arrivals.values()),
        harms=(trace.count("defrauded"), eclipsed, reverted),
        margin=(len(chains) - len(rivals), len(trace.names)),
        gauges=(trace.count("signed") - confirmed,),
        oldest=min(
            [note.time for block, note in mined.items() if any(block not in chain for chain in chains)],
            default=trace.now,
        ),
    )


# Autoscaling


def read_scaling(trace):
    """A task waits from its first submission until it ends. Its latency counts from the time at which it was due."""
    submitted = [message for sent, message in trace.messages if isinstance(message, Submit) and sent <= trace.now]
    due = {message.task: message.arrived for message in submitted}
    waiting = due.keys() - trace.first_by("task", "done", "dead-letter", "shed").keys()
    return Reading(
        done=trace.count("done"),
        level=len(waiting),
        delays=[note.time - due[note.data.task] for note in trace.of("done")],
        harms=(trace.count("dead-letter"), trace.count("shed"), trace.count("timed-out")),
        gauges=(count_ready_workers(trace),),
        oldest=min([due[task] for task in waiting], default=trace.now),
    )


def count_ready_workers(trace):
    """Count the live workers to which the coordinator assigns tasks. The first workers are ready from the start."""
    latest = dict.fromkeys(trace.names[1 : 1 + trace.params.first_workers], "ready")
    for note in trace.of("ready", "trusted", "reused", "suspected", "draining", "dead", "ejected"):
        if (latest.get(note.data.worker), note.kind) != ("draining", "ready"):  # it drains after a restart too
            latest[note.data.worker] = note.kind
    return sum([latest.get(trace.names[agent]) in ("ready", "trusted", "reused") for agent in trace.live()])


# The other demos


def read_messaging(trace):
    """A message waits until its first outcome. One that its sender has given up may still be delivered."""
    delivered = trace.of("delivered")
    settled = {note.data.letter.id for note in delivered} | trace.first_by("id", "given-up", "expired").keys()
    return Reading(
        done=len(delivered),
        level=trace.count("sent") - len(settled),
        delays=[note.time - note.data.letter.born for note in delivered],
        harms=(trace.count("given-up"), trace.count("expired"), trace.count("duplicate")),
    )


def read_generals(trace):
    """An order is executed if its campaign ends well. Without an order, the lieutenants agree on the default."""
    notes = trace.of("orders", "verdict")
    ordered = [note for before, note in pairwise(notes) if (before.kind, note.kind) == ("orders", "verdict")]
    done, good = sum([note.data.is_good for note in ordered]), trace.total("verdict", "is_good")
    return Reading(done, harms=(trace.count("verdict") - good, good - done))


COMPLETE_READERS = {
    "gossip": read_gossip,
    "auction": read_auction,
    "pow": read_pow,
    "pbft": read_pbft,
    "scaling": read_scaling,
    "raft": read_raft,
}
"""The demos for which the trace gives the whole `Reading`."""

PARTIAL_READERS = {
    "messaging": read_messaging,
    "voting": lambda trace: Reading(trace.count("decided"), harms=(trace.count("lapsed"),)),
    "paxos": lambda trace: Reading(
        len({note.data.slot for note in trace.of("learnt") if trace.names[note.agent].startswith("l-")}),
        delays=[note.data.waited for note in trace.of("done")],
    ),
    "generals": read_generals,
    "hybrid": lambda trace: Reading(max([note.data.height for note in trace.of("finalised")], default=0)),
    "scheduling": lambda trace: Reading(trace.count("completed")),
    "hierarchy": lambda trace: Reading(
        trace.total("tasks-done", "count"),
        level=trace.total("job-started", "count") - trace.total("tasks-done", "count"),
        harms=(trace.total("tasks-done", "late"),),
    ),
    "negotiation": lambda trace: Reading(
        trace.count("finished"),
        level=len(trace.open_requests("job-started", "finished")),
        delays=trace.durations("requested", "acquired"),
        harms=(trace.count("victim"), trace.count("lease-expired")),
    ),
    "market": lambda trace: Reading(trace.count("traded")),
    "blackboard": lambda trace: Reading(
        trace.count("posted", "guessed"),
        harms=(trace.count("abandoned"), None, trace.count("retracted") + trace.total("retracted", "dependents")),
    ),
    "membership": lambda trace: Reading(trace.count("served"), harms=(trace.count("request-failed"), None)),
    "workflow": lambda trace: Reading(trace.count("task-completed"), harms=(trace.count("execution-failed"),)),
    "streams": lambda trace: Reading(
        len(trace.first_by("record", "consumed")) - trace.count("dead-lettered"),
        delays=[note.time - note.data.created for note in trace.first_by("record", "consumed").values()],
    ),
    "quorum": lambda trace: Reading(
        trace.count("got", "wrote"),
        delays=[note.data.latency for note in trace.of("got", "wrote")],
        harms=(trace.count("stale-read"), trace.count("timed-out")),
    ),
    "security": lambda trace: Reading(sum([not note.data.denial for note in trace.of("answered")])),
    "interop": lambda trace: Reading(
        trace.count("completed"),
        level=trace.total("submitted", "count") - trace.count("completed"),
        delays=[note.data.duration for note in trace.of("completed")],
        harms=(trace.count("executed-again", "ran-again"),),
    ),
}
"""The demos for which counts of notes give the completed work, and some of the other values."""

READERS = COMPLETE_READERS | PARTIAL_READERS
