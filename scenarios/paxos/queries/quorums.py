"""The outside view of which values are chosen, for the invariants. Agents cannot use it."""

from typing import Any

from engine.declarations.decorators import one_of
from engine.runtime.trace.trace import Noted
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.messages import Value
from scenarios.paxos.queries.run import PaxosRun

CHECKED_SLOTS = 1_000  # The invariants compare this many of the newest slots.


def value_of(sim: PaxosRun, noted: Noted[notes.Votes | notes.Learnt]) -> Value:
    """Return the value that a `Votes` note accepts, or that a `Learnt` note learns."""
    if isinstance(noted.data, notes.Learnt):
        return Value(noted.data.owner, noted.data.number, noted.data.value)
    _, value = one_of(Acceptor, sim, noted.agent).accepted[noted.data.slot]
    return value


def proves_value_chosen(sim: PaxosRun, noted: Noted[notes.Votes | notes.Learnt], memory: dict[Any, Any]) -> bool:
    """Return whether `noted` shows that its value is chosen: an agent learns it, or a quorum has now accepted it.

    A value is chosen whether or not any agent learns it (§2.2). The acceptances so far are stored in `memory`.
    """
    if isinstance(noted.data, notes.Learnt):
        return True
    slot = noted.data.slot
    proposal = one_of(Acceptor, sim, noted.agent).accepted[slot]
    tallies = memory.setdefault(("accepted", slot), {})
    acceptors = tallies.setdefault(proposal, set())
    acceptors.add(noted.agent)
    memory.pop(("accepted", slot - CHECKED_SLOTS), None)
    ballot, _ = proposal
    if len(acceptors) < sim.params.quorum_to_choose(ballot):
        return False
    del tallies[proposal]
    return True
