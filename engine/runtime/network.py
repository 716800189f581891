"""The simulated network: it decides each message's delay, and whether it is lost, blocked, duplicated or reordered.

While all links are alike and no fault is active, `Context.send` decides with one table lookup and one comparison. A
partition adds one set lookup. For any other fault it calls `Network.send`. Both paths draw the same words from the
sender's link stream, so a fault on one link does not change the random outcomes on others.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from engine.base.commands.values import MILLION, Constant
from engine.base.duration import SECOND, ceil_div
from engine.declarations.envelope import Envelope
from engine.runtime.events import IN_FLIGHT, TARGET, TIME, Event, Kind
from engine.runtime.topology.connectivity import Cut
from engine.runtime.topology.from_file import FileTopology
from engine.runtime.topology.latency import SLICES, FileLatency, LinkLatency, constant_at_median, from_model, quantiles

if TYPE_CHECKING:
    from engine.runtime.context import Context
    from engine.simulation import Simulation

LOSS_SCALE = 1 << 30  # loss is compared with a random word, whose lowest bits choose the delay
_DELAY_BITS = SLICES - 1
MESSAGE_SIZE = 256  # bytes, for a message without a `size` attribute
REORDER_STRETCH = 3  # a reordered message is delayed by up to this multiple of its latency
_NO_LATENCY = Constant(0)


class Link(Struct):
    """The settings of one link, or of all links (`Network.default_link`). None inherits the default.

    `loss`, `duplicate` and `reorder` are parts per million. `bandwidth` is bytes per second, and 0 is unlimited.
    """

    latency: LinkLatency | None = None
    loss: int | None = None
    duplicate: int | None = None
    reorder: int | None = None
    bandwidth: int | None = None


class Outage(NamedTuple):
    """A period in which the network was partitioned. `start` and `end` are in µs, and `end` is -1 while it lasts."""

    start: int
    end: int
    cuts: tuple[Cut, ...]


class BlockedTargets(dict[int, frozenset[int]]):
    """The agents that each sender cannot reach under the current partitions, computed on first use.

    Senders on the same sides share one set, so memory stays linear in the number of agents. A set can therefore contain
    the sender itself, although no partition blocks a message to oneself.
    """

    def __init__(self) -> None:
        self._cuts: Sequence[Cut] = ()
        self._by_sides: dict[tuple[bool, ...], frozenset[int]] = {}

    def reset(self, cuts: Sequence[Cut]) -> None:
        """Discard the cached sets, and compute new ones from `cuts`."""
        self.clear()
        self._by_sides.clear()
        self._cuts = tuple(cuts)

    def __missing__(self, sender: int) -> frozenset[int]:
        sides = tuple([sender in part for cut in self._cuts for part in cut.parts])
        if sides not in self._by_sides:
            self._by_sides[sides] = frozenset().union(*[cut.blocked_targets(sender) for cut in self._cuts])
        self[sender] = targets = self._by_sides[sides]
        return targets


class Network:
    """Links, partitions and their counters."""

    def __init__(self, sim: Simulation, latency: LinkLatency, loss: float) -> None:
        self._sim = sim
        self.configured = Link(latency, round(loss * MILLION), 0, 0, 0)  # from the scenario's parameters
        self.default_link = Link(latency, self.configured.loss, 0, 0, 0)
        self.links: dict[tuple[int, int], Link] = {}  # (source, target) → settings for that link only
        self._local_agents: frozenset[int] = frozenset()  # see `configure_latency`
        self.cuts: list[Cut] = []
        self.blocked_targets = BlockedTargets()  # derived from `cuts`; contexts hold it
        self.outages: list[Outage] = []  # oldest first; overlapping partitions form one outage
        self._busy_until: dict[tuple[int, int], int] = {}  # link → time (µs) until which its bandwidth is in use
        self.not_delivered = 0  # events other than deliveries
        self.dropped = 0
        self.duplicated = 0

    @property
    def median_delay(self) -> int:
        """The current median latency in µs of links that use the default."""
        delays = quantiles(self.default_link.latency)
        return delays[len(delays) // 2]

    @property
    def sent(self) -> int:
        """Messages sent so far."""
        return self._sim.calendar.sent

    @property
    def delivered(self) -> int:
        """Messages handed to agents so far."""
        return self._sim.calendar.index - self.not_delivered

    def is_as_configured(self, name: str, value: Any) -> bool:
        """Return whether `value` is what the parameters set for the `Link` attribute `name`.

        The parameter `latency` is a median, so a constant latency of that length counts too.
        """
        configured = getattr(self.configured, name)
        return bool(value == configured or (name == "latency" and value == constant_at_median(configured)))

    def configure_latency(self, latency: LinkLatency, local_agents: Iterable[int]) -> None:
        """Replace the latency that the parameters set. Call this only from `Scenario.begin`.

        Messages to and from `local_agents` have no latency, unless a command sets one for their particular links.
        """
        self.configured.latency = self.default_link.latency = latency
        self._local_agents = frozenset(local_agents)
        self.refresh_all_fast_paths()

    def refresh_fast_path(self, ctx: Context) -> None:
        """Update the fast-path delay table and thresholds of `ctx`."""
        self._refresh_fast_paths([ctx])

    def refresh_all_fast_paths(self) -> None:
        """Update the fast path of every agent, after a change to links, partitions or slowness."""
        self._refresh_fast_paths([agent.ctx for agent in self._sim.agents])

    def _refresh_fast_paths(self, contexts: Iterable[Context]) -> None:
        link = self.default_link
        assert link.latency is not None and link.loss is not None
        delays = quantiles(link.latency)
        has_link_faults = self.links or link.duplicate or link.reorder or link.bandwidth
        has_own_latencies = isinstance(link.latency, FileLatency) or (self._local_agents and delays[-1])
        is_uniform = not (has_link_faults or has_own_latencies or self._is_first_latency_fault(link))
        slow_path_below = link.loss * LOSS_SCALE // MILLION if is_uniform else LOSS_SCALE
        for ctx in contexts:
            ctx.delays = delays
            ctx.slow_path_below = slow_path_below if self._can_use_fast_path(ctx) else LOSS_SCALE
            ctx.threshold = LOSS_SCALE if self.cuts else ctx.slow_path_below

    def _is_first_latency_fault(self, link: Link) -> bool:
        """Return whether a command has changed the latency of `link`, and no such change has affected a message yet.

        The next message then takes the slow path, which records the effect.
        """
        is_configured = link.latency is self.configured.latency or link.latency is _NO_LATENCY
        return not (is_configured or "latency" in self._sim.fault_effects or link.latency == self.configured.latency)

    def _can_use_fast_path(self, ctx: Context) -> bool:
        """Return whether the agent of `ctx` may use the fast path: it is neither slowed nor Byzantine."""
        return ctx.slowness == 1000 and ctx.id not in self._sim.lifecycle.interceptors

    def set_link(self, name: str, value: Any, pairs: Iterable[tuple[int, int]] | None) -> None:
        """Set the `Link` attribute `name` on the links `pairs`, or on all links if `pairs` is None.

        Setting all links clears the values of single links. A `value` of None restores the scenario's setting.
        """
        setting = getattr(self.configured, name) if value is None else value
        if pairs is None:
            setattr(self.default_link, name, setting)
            for link in self.links.values():
                setattr(link, name, None)
        else:
            override = None if setting == getattr(self.default_link, name) else setting
            for pair in pairs:
                is_local = name == "latency" and self._is_local(*pair)  # it does not inherit the default latency
                setattr(self.links.setdefault(pair, Link()), name, value if is_local else override)
        self.links = {pair: link for pair, link in self.links.items() if link != Link()}
        self._sim.fault_log.spans.record_links(name)
        self.refresh_all_fast_paths()

    def inherited_settings(self, source: int, target: int) -> Link:
        """Return the settings that the link from `source` to `target` has if it has none of its own."""
        if self._local_agents and self._is_local(source, target):
            return replace(self.default_link, latency=_NO_LATENCY)
        return self.default_link

    def link_settings(self, source: int, target: int) -> Link:
        """Return the effective settings of the link from `source` to `target`."""
        override = self.links.get((source, target))
        default = self.inherited_settings(source, target)
        if override is None:
            return default
        settings = {
            name: getattr(default, name) if getattr(override, name) is None else getattr(override, name)
            for name in Link.__struct_fields__
        }
        return Link(**settings)

    def _is_local(self, source: int, target: int) -> bool:
        return source in self._local_agents or target in self._local_agents

    def file_latency(self, latency: FileLatency, source: int, target: int) -> int:
        """Return the median delay in µs from `source` to `target` according to the topology file."""
        topology = self._sim.topology
        assert isinstance(topology, FileTopology)
        return topology.latency(source, target, latency.default)

    def add_partition(self, cut: Cut) -> None:
        """Add a partition, and block the messages that are in flight across it."""
        outage = self.outages.pop() if self.cuts else Outage(self._sim.now, -1, ())
        self.outages.append(outage._replace(cuts=(*outage.cuts, cut)))
        self.cuts.append(cut)
        self._apply_cuts()
        self._sim.calendar.rewrite_events(lambda event: self._block_if_crossing(cut, event))

    def _block_if_crossing(self, cut: Cut, event: Event) -> Event:
        time, number, target, source, kind, message, cause, sent = event
        if kind in IN_FLIGHT and self.is_agent(target) and cut.blocks(source, target):
            return (time, number, target, source, int(Kind.CUT), message, cause, sent)
        return event

    def add_newcomer_to_partitions(self, agent: int) -> None:
        """Put an agent that has just joined on the side `*` of every partition that has one."""
        if self.cuts:
            self.cuts = [cut.with_newcomer(agent) for cut in self.cuts]
            self._sim.fault_log.spans.record_newcomer()
            self.blocked_targets.reset(self.cuts)
            self.outages[-1] = self.outages[-1]._replace(cuts=tuple(self.cuts))

    def heal(self) -> None:
        """Remove every partition. Messages that were blocked stay lost."""
        if self.cuts:
            self.outages[-1] = self.outages[-1]._replace(end=self._sim.now)
        self.cuts.clear()
        self._apply_cuts()

    def remove_partition(self, cut: Cut) -> None:
        """Remove the latest partition that equals `cut`. Messages that were blocked stay lost."""
        if self.cuts == [cut]:
            self.heal()
            return
        del self.cuts[max([index for index, other in enumerate(self.cuts) if other == cut])]
        self.outages[-1] = self.outages[-1]._replace(cuts=tuple(self.cuts))
        self._apply_cuts()

    def _apply_cuts(self) -> None:
        self._sim.fault_log.spans.record_cuts()
        self.blocked_targets.reset(self.cuts)
        self.refresh_all_fast_paths()

    def is_agent(self, target: object) -> bool:
        """Return whether `target` is the id of a current or former agent."""
        return isinstance(target, int) and 0 <= target < len(self._sim.agents)

    def blocks(self, source: int, target: int) -> bool:
        """Return whether a partition blocks messages from `source` to `target`."""
        return target in self.blocked_targets[source] and target != source

    def is_open(self, source: int, target: int) -> bool:
        """Return whether `source` can reach `target`: neither a partition nor total loss stops it."""
        if self.blocks(source, target):
            return False
        may_be_dead = source != target and (self.default_link.loss == MILLION or (source, target) in self.links)
        return not may_be_dead or self.link_settings(source, target).loss != MILLION

    def is_open_to_newcomer(self, agent: int) -> bool:
        """Return whether the next agent to join could exchange messages with `agent`."""
        new = len(self._sim.agents)
        cuts = [cut.with_newcomer(new) for cut in self.cuts]
        is_cut_off = any(cut.blocks(agent, new) or cut.blocks(new, agent) for cut in cuts)
        return not is_cut_off and self.default_link.loss != MILLION

    def send(self, ctx: Context, to: int, message: Any, kind: Kind, word: int | None = None) -> int:
        """Send `message` on the slow path, through the sender's misbehaviour if it has one.

        `kind` is DELIVER or ENVELOPE. `word` is the random word, if it was already drawn from the sender's link stream.
        Return the message's number, or 0 if the misbehaviour sends nothing.
        """
        if ctx.id not in self._sim.lifecycle.interceptors:
            return self.transmit(ctx, to, message, kind, word)
        if word is not None:
            ctx.words.append(word)  # put it back, so that a withheld message does not shift later draws
        number = 0
        for replacement in self._sim.lifecycle.outgoing(ctx.id, to, message):
            number = self.transmit(ctx, to, replacement, kind)
        return number

    def transmit(self, ctx: Context, to: int, message: Any, kind: Kind = Kind.DELIVER, word: int | None = None) -> int:
        """Schedule the delivery of `message` under all link rules, bypassing any misbehaviour. Return its number."""
        sim = self._sim
        calendar = sim.calendar
        link = self.link_settings(ctx.id, to)
        assert link.latency is not None and link.loss is not None
        if word is None:
            word = ctx.link.word()
        calendar.number = number = calendar.number + 1
        now = calendar.now
        delays = ctx.delays if link is self.default_link else quantiles(link.latency)
        scale = SECOND
        if type(link.latency) is FileLatency:  # scale one table, because a table for each link would be too slow
            delays = quantiles(from_model(link.latency.model, SECOND))
            scale = self.file_latency(link.latency, ctx.id, to)
        delay = delays[word & _DELAY_BITS] * scale // SECOND
        if link.latency is not self.configured.latency and self._is_first_latency_fault(link):
            sim.fault_effects.add("latency")
            self.refresh_all_fast_paths()
        if link.reorder and ctx.faults.below(MILLION) < link.reorder:
            if extra_delay := int(ctx.faults.uniform() * (REORDER_STRETCH * delay + 1)):
                sim.fault_effects.add("reorder")
            delay += extra_delay
        if ctx.slowness != 1000:
            delay = ceil_div(delay * ctx.slowness, 1000)
        if link.bandwidth:
            sim.fault_effects.add("bandwidth")
            delay += self._transmission_delay(link.bandwidth, ctx.id, to, message)
        outcome = kind
        if self.cuts and self.blocks(ctx.id, to):
            outcome = Kind.CUT
        elif word < link.loss * LOSS_SCALE // MILLION:
            outcome = Kind.LOST
        calendar.add((now + delay, number, to, ctx.id, int(outcome), message, calendar.index, now))
        if link.duplicate and ctx.faults.below(MILLION) < link.duplicate:
            duplicate_delay = ceil_div(delays[ctx.faults.word() & _DELAY_BITS] * scale // SECOND * ctx.slowness, 1000)
            self.duplicate_message(
                (now + duplicate_delay, number, to, ctx.id, int(outcome), message, calendar.index, now)
            )
        return number

    def _transmission_delay(self, bandwidth: int, source: int, target: int, message: Any) -> int:
        """Return the queueing and transmission time in µs of `message` on a link of `bandwidth` bytes per second."""
        now = self._sim.calendar.now
        free = max(now, self._busy_until.get((source, target), 0))
        size = getattr(message.body if isinstance(message, Envelope) else message, "size", MESSAGE_SIZE)
        free += max(1, ceil_div(size * 1_000_000, bandwidth))
        self._busy_until[source, target] = free
        return free - now

    def duplicate_message(self, event: Event) -> None:
        """Schedule a duplicate of the message `event` under a new number."""
        calendar = self._sim.calendar
        self.duplicated += 1
        calendar.add((event[TIME], calendar.next_number(), *event[TARGET:]))

    def state(self) -> dict[str, Any]:
        """Return the links, partitions and counters for a checkpoint."""
        counters = (self.not_delivered, self.dropped, self.duplicated)
        return {
            "default link": self.default_link,
            "links": self.links,
            "cuts": self.cuts,
            "outages": self.outages,
            "busy": self._busy_until,
            "counters": counters,
        }

    def load(self, state: dict[str, Any]) -> None:
        """Restore the links, partitions and counters from a checkpoint."""
        self.default_link = state["default link"]
        self.links = state["links"]
        self.cuts = state["cuts"]
        self.blocked_targets.reset(self.cuts)
        self.outages = state["outages"]
        self._busy_until = state["busy"]
        self.not_delivered, self.dropped, self.duplicated = state["counters"]
