"""Generates the random faults of `--nemesis` as an ordinary script, with the shapes and timing of Jepsen's nemeses."""

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from engine.base.commands.values import quote
from engine.base.duration import MILLISECOND, SECOND, format_duration
from engine.base.streams import Stream
from scenarios.real_programs.node import counters
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.run import NodeRun

PROCESS_FAULTS = {"kill": ("crash", "restart"), "pause": ("freeze", "thaw")}
"""The commands that start and end each fault."""
FAULTS = ("partition", *PROCESS_FAULTS)
SERVICE_LOSSES = ("20%", "50%", "100%")
FIRST_PARTITION = 100 * MILLISECOND  # Jepsen starts one at once; the nodes are usually initialized by this time


class _Fault(NamedTuple):
    """The commands that start a fault, and the one that ends it."""

    start: Sequence[str]
    end: str


def service_fault_advice(sim: NodeRun) -> str:
    """Return the advice to add `--service-faults` if the nodes have talked to services, but not to each other."""
    used = [name for name, requests in counters.SERVICE_REQUESTS.items() if requests.value(sim)]
    if not used or counters.PEER_MESSAGES.value(sim):
        return ""
    return (
        f"the nodes talk only to {' and '.join(used)}, so faults between nodes affect no message; "
        "add --service-faults to disturb the links to services"
    )


def nemesis_script(
    params: NodeParams, faults: Collection[str], interval: int, seed: int, *, with_services: bool = False
) -> str:
    """Return a script that starts and ends random `faults`, with a change every `interval` µs on average.

    Clients keep reaching every node, and so do services, unless `with_services` is set. Every fault has ended
    at the time limit. Partitions overlap with the other faults, but kills and pauses take turns.
    """
    names = [quote(name) for name in params.node_names]
    time_limit = round(params.time_limit * SECOND)
    lines: list[tuple[int, str]] = []
    if "partition" in faults and len(names) > 1:
        rng = Stream(seed, "nemesis/partition")
        lines += _alternate(partial(_draw_partition, names, rng), FIRST_PARTITION, time_limit, interval, rng)
    if "partition" in faults and with_services:
        rng = Stream(seed, "nemesis/services")
        lines += _alternate(partial(_draw_service_fault, names, rng), FIRST_PARTITION, time_limit, interval, rng)
    if kinds := [kind for kind in PROCESS_FAULTS if kind in faults]:
        rng = Stream(seed, "nemesis/process")
        first = _draw_delay(min(interval, time_limit // 4), rng)  # at the start, the nodes have no state to lose
        lines += _alternate(partial(_draw_process_fault, kinds, names, rng), first, time_limit, interval, rng)
    lines.sort(key=lambda line: line[0])
    return "".join([f"at {format_duration(time)} {command}\n" for time, command in lines])


def _alternate(
    draw: Callable[[], _Fault], time: int, end: int, interval: int, rng: Stream
) -> Iterator[tuple[int, str]]:
    """Yield the times (µs) and commands of faults from `time` to `end`, with a healthy period after each."""
    while time < end:
        fault = draw()
        for command in fault.start:
            yield time, command
        time += _draw_delay(interval, rng)
        yield min(time, end), fault.end
        time += _draw_delay(interval, rng)


def _draw_delay(mean: int, rng: Stream) -> int:
    """Return a delay in µs between 0 and twice `mean`, in whole milliseconds."""
    return MILLISECOND * max(1, round(2 * rng.uniform() * mean / MILLISECOND))


def _draw_partition(names: Sequence[str], rng: Stream) -> _Fault:
    """Cut off one node, less than a third or half of the nodes, or give each node another majority."""
    count = len(names)
    sizes = [size for size in (1, (count - 1) // 3, count // 2) if size]
    shape = rng.below(len(sizes) + (count > 2))
    if shape == len(sizes):
        return _Fault(list(_majorities_ring(names, rng)), "heal")
    minority = rng.sample(names, sizes[shape])
    majority = [name for name in names if name not in minority]
    return _Fault([f"partition {_listed(minority, names)} | {_listed(majority, names)}"], "heal")


def _draw_service_fault(names: Sequence[str], rng: Stream) -> _Fault:
    """Drop some or all messages between some nodes and the services. Partial loss also drops the replies to updates."""
    link = f"{_listed(rng.sample(names, 1 + rng.below(len(names))), names)} - role:service"
    return _Fault([f"loss {rng.choice(SERVICE_LOSSES)} {link}"], f"loss 0% {link}")


def _majorities_ring(names: Sequence[str], rng: Stream) -> Iterator[str]:
    """Put the nodes on a ring, where each receives only from the smallest majority around it."""
    ring = rng.sample(names, len(names))
    majority = len(ring) // 2 + 1
    for position, name in enumerate(ring):
        first = position - majority // 2
        distant = [ring[(first + step) % len(ring)] for step in range(majority, len(ring))]
        yield f"partition {_listed(distant, names)} > {name}"


def _draw_process_fault(kinds: Sequence[str], names: Sequence[str], rng: Stream) -> _Fault:
    """Kill or pause one node, a minority, a majority or all nodes."""
    start, end = PROCESS_FAULTS[rng.choice(kinds)]
    count = len(names)
    size = rng.choice([size for size in (1, (count - 1) // 3, (count - 1) // 2, count // 2 + 1, count) if size])
    targets = _listed(rng.sample(names, size), names)
    return _Fault([f"{start} {targets}"], f"{end} {targets}")


def _listed(chosen: Collection[str], names: Sequence[str]) -> str:
    return ",".join([name for name in names if name in chosen])
