"""Late messages: delays the messages of one agent until the other agents have moved on.

A partition destroys messages, so it cannot show what an agent does with an outdated one. A random delay rarely ends
in the short period in which that message does harm. A probe therefore gives the messages a long delay, and records the
notable moments that follow. Each replay then shortens the delay so that a message arrives at one of them.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator

from msgspec.structs import replace

from engine.base.commands.values import quote
from engine.base.duration import MILLISECOND, format_duration
from engine.base.streams import Stream
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, NOBODY, SENT, TARGET, TIME
from engine.simulation import Simulation
from engine.tools.hunt.chains import FaultChain
from engine.tools.hunt.moves import MoveTarget, title_holders
from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.search_space import TrialSetup
from engine.tools.hunt.trial import TrialResult, run_trial

DELAY_WINDOWS = 8  # the probe's delay; it outlasts the probe's faults, but not the liveness timeout
REPLAYS = 3
OUTSIDER_REQUESTS = 4
REJOIN_COMMANDS = 2  # attempts to give the title to the delayed agent
REPLAY_DELAYS = 8  # message delays for which a replay continues after the late message has arrived

TimesByKind = dict[tuple[bool, str], list[int]]
"""Times (µs) by whether they concern the delayed agent and by kind, so that rare kinds can be chosen equally often."""


class LateMessageProbe(FaultChain):
    """Holds back the messages between one agent and its peers, and replays the run with shorter delays."""

    def __init__(self, setup: TrialSetup, sim: Simulation, stream: Stream, planned: tuple[Fault, ...]) -> None:
        super().__init__(setup, sim, stream, planned=planned)
        self._probe_delay = DELAY_WINDOWS * self._generator.round_time(self._window)
        self._delay_command = f"latency {format_duration(self._probe_delay)} "

    def trials(self) -> Iterator[TrialResult]:
        """Yield the result of the probe, and then those of its replays."""
        agent = self._choose_delayed_agent()
        allies = self._choose_allies(agent)
        self._separate(agent, allies)
        delayed = self._delayed_messages(agent)
        self._run_for(self._window, self._new_holder_trigger())
        regained_at = None
        if self._stream.chance(0.7 if allies else 0.4):
            regained_at = self._rejoin(agent, allies)
        else:
            self._send_requests(agent)
        moments = self._notable_moments(agent)
        delayed = delayed or self._delayed_messages(agent)
        probe = self._finish()
        yield probe
        for _ in range(REPLAYS if delayed else 0):
            sent = self._choose_time(delayed, after=-1)
            if sent is not None and (moment := self._choose_time(moments, after=sent)) is not None:
                yield self._replay(probe.schedule, sent, moment)
        if regained_at is not None:  # it may now mistake a reply from its previous term for a current one
            for (is_to_agent, _), (sent,) in delayed.items():
                if is_to_agent and sent < regained_at:
                    yield self._replay(probe.schedule, sent, regained_at)

    # The probe

    def _choose_delayed_agent(self) -> int:
        """Run until there is a title holder. Return the holder, or a peer that has just been given a command."""
        stream = self._stream
        self._run_for(self._window, self._new_holder_trigger())
        if stream.chance(0.2):
            self._take_step(self._random_step())
            self._run_for(self._window, self._is_drawn)
        else:
            self._run_for(stream.below(1 + self._window // 2))
        agent = self._choose_agent(holder_chance=0.6)
        if agent not in title_holders(self._sim):
            self._attempt_move(MoveTarget.run_command_on_target, agent)
            self._hesitate()
        return agent

    def _choose_allies(self, agent: int) -> list[int]:
        """Choose the peers that still receive messages from `agent`: the largest minority around a holder, or none."""
        peers = self._peers(agent)
        has_allies = agent in title_holders(self._sim) and self._stream.chance(0.8)
        return self._stream.sample(peers, max(0, len(peers) // 2 - 1)) if has_allies else []

    def _separate(self, agent: int, allies: list[int]) -> None:
        """Hold the messages to `agent`, and soon all between its side and the rest, so that replies are among them."""
        stream = self._stream
        self._set_links(self._delay_command, self._peers(agent), ">", [agent])
        if stream.chance(0.5):
            self._run_for(stream.below(1 + (self._window >> stream.between(2, 4))))
        self._set_links(self._delay_command, [agent, *allies], "-", self._peers(agent, without=allies))
        self._run_for(self._reaction_time)

    def _rejoin(self, agent: int, allies: list[int]) -> int | None:
        """Reconnect `agent`, and return the time (µs) at which it takes the title, or None if it does not.

        Its allies crash, so that they stay outdated.
        """
        for ally in allies if "crash" in self._setup.kinds else ():
            self._attempt_move(MoveTarget.crash, ally)
        self._hesitate()
        self._set_links("latency default ", [agent], "-", self._peers(agent, without=allies))
        for _ in range(REJOIN_COMMANDS):
            self._run_for(self._stream.below(1 + self._window // 4))
            self._attempt_move(MoveTarget.run_command_on_target, agent)
            self._run_for(self._window // 4, self._new_holder_trigger())
            if agent in title_holders(self._sim):
                regained_at = self._sim.now
                self._run_for(2 * self._reaction_time)
                return regained_at
        return None

    def _send_requests(self, agent: int) -> None:
        """Run commands about other roles, such as client requests, which may reach either side."""
        for _ in range(OUTSIDER_REQUESTS):
            self._run_for(self._stream.below(1 + 2 * self._reaction_time))
            self._attempt_move(MoveTarget.run_outsider_command, agent)
        self._run_for(self._reaction_time)

    def _peers(self, agent: int, without: Collection[int] = ()) -> list[int]:
        roles = self._sim.lifecycle.roles
        return [other for other in self._sim.others(agent) if roles[other] == roles[agent] and other not in without]

    def _set_links(self, command: str, left: list[int], direction: str, right: list[int]) -> None:
        """Apply the latency `command` to the links between the agents `left` and `right`."""
        if left and right:
            names = self._sim.names
            sides = [",".join(sorted(quote(names[agent]) for agent in side)) for side in (left, right)]
            at = self._free_time(self._sim.now + 1)
            self._schedule(Fault(at, f"{command}{sides[0]} {direction} {sides[1]}"))

    # The replays

    def _delayed_messages(self, agent: int) -> TimesByKind:
        """Return the send time of the first delayed message of each type, to `agent` and to the other agents."""
        delayed: TimesByKind = defaultdict(list)
        for event in self._sim.calendar:
            if event[KIND] in IN_FLIGHT and event[TIME] - event[SENT] >= self._probe_delay:
                delayed[event[TARGET] == agent, type(event[MESSAGE]).__name__].append(event[SENT])
        return {kind: [min(times)] for kind, times in delayed.items()}

    def _notable_moments(self, agent: int) -> TimesByKind:
        """Return the times of the commands, and of each kind of note from `agent` and from its peers."""
        moments: TimesByKind = defaultdict(list)
        roles = self._sim.lifecycle.roles
        for note in self._sim.trace.notes:
            if note.agent != NOBODY and roles[note.agent] == roles[agent]:
                moments[note.agent == agent, note.kind].append(note.time)
        for fault in self._faults:
            moments[False, fault.text.partition(" ")[0]].append(fault.at)
        return moments

    def _choose_time(self, times: TimesByKind, after: int) -> int | None:
        """Choose a kind, and then one of its times that is later than `after` (µs). Return None if there is none."""
        groups = [later for group in times.values() if (later := [time for time in group if time > after])]
        return self._stream.choice(self._stream.choice(groups)) if groups else None

    def _replay(self, probe: Schedule, sent: int, moment: int) -> TrialResult:
        """Run `probe` with a delay that makes a message from the time `sent` arrive just after `moment` (µs)."""
        setup = self._setup
        delay = self._generator.round_time(moment - sent + self._stream.below(1 + self._reaction_time // 2))
        command = f"latency {format_duration(max(1, delay))} "
        end = self._generator.round_time(sent + delay + REPLAY_DELAYS * setup.survey.message_delay + MILLISECOND)
        faults = [
            Fault(fault.at, fault.text.replace(self._delay_command, command))
            for fault in probe.faults
            if fault.at < end
        ]
        schedule = replace(probe, faults=tuple(faults), repair_at=end)
        return run_trial(setup.space.start_simulation(schedule), schedule, self._final_options)
