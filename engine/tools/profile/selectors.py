"""The agent selectors that a profile's script can use for every protocol, and their translation for one run."""

from collections.abc import Iterator, Mapping
from typing import Any

from msgspec import Struct
from msgspec.structs import asdict, astuple, replace

from engine.base.commands.values import MILLION, Selector, SelectorTerm
from engine.declarations.profile_spec import ProfileSpec
from engine.simulation import Simulation

LEADER_NAMES = ("leader", "primary")


def loaded_clients(sim: Simulation, spec: ProfileSpec) -> list[int]:
    """Return the agents that get the profile's requests."""
    clients = [agent.id for agent in sim.agents if agent.role == spec.client_role]
    return clients[1:] if spec.has_leader_among_clients and len(clients) > 1 else clients


def shared_names(sim: Simulation, spec: ProfileSpec) -> dict[str, tuple[str, ...]]:
    """Return the run's own selector terms for `leader`, `replica`, `client`, `replica-1`, `client-1` and so on."""
    names: dict[str, tuple[str, ...]] = dict.fromkeys(LEADER_NAMES, (spec.leader_title,))
    replicas = [agent.name for agent in sim.agents if agent.role == spec.replica_role]
    clients = [sim.names[client] for client in loaded_clients(sim, spec)]
    all_clients = tuple(clients) if spec.has_leader_among_clients else (spec.client_role,)
    for shared, group, members in (("replica", (spec.replica_role,), replicas), ("client", all_clients, clients)):
        names[shared] = names[f"{shared}-*"] = names[f"role:{shared}"] = group
        names |= {f"{shared}-{number}": (name,) for number, name in enumerate(members, 1)}
    return names


def translate[T](command: T, names: Mapping[str, tuple[str, ...]]) -> T:
    """Return `command`, or any part of one, with the selector terms that are in `names` replaced."""
    part: Any = command
    if isinstance(part, Selector):
        part = Selector(tuple([own for term in part.items for own in _translate_term(term, names)]))
    elif isinstance(part, Struct):
        part = replace(part, **{field: translate(value, names) for field, value in asdict(part).items()})
    elif type(part) is tuple:
        part = tuple([translate(item, names) for item in part])
    translated: T = part
    return translated


def _translate_term(term: SelectorTerm, names: Mapping[str, tuple[str, ...]]) -> list[SelectorTerm]:
    """Return the run's own terms for `term`. A count or share of several names takes the first ones."""
    own = names.get(term.name, (term.name,))
    if len(own) == 1 or term.count == 0:
        return [replace(term, name=own[0])]
    count = term.count if term.share is None else max(1, round(len(own) * term.share / MILLION))
    return [SelectorTerm(name) for name in own[:count]]


def names_the_leader(command: Any) -> bool:
    """Return whether a selector in `command` is `leader` or `primary`."""
    return any(term.name in LEADER_NAMES for term in _terms(command))


def _terms(part: Any) -> Iterator[SelectorTerm]:
    if isinstance(part, SelectorTerm):
        yield part
    elif isinstance(part, (Struct, tuple)):
        for item in astuple(part) if isinstance(part, Struct) else part:
            yield from _terms(item)
