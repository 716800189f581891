"""Turns the options of `swarmscope node` into a test. Nothing here depends on how the programs are run."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from msgspec.structs import replace

from engine.base.commands.selection import suggest
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import MILLISECOND, SECOND, format_duration
from engine.base.errors import ParameterError, abbreviate
from engine.declarations.params import find_spec, read_params, read_value
from engine.runtime.liveness.script_end import default_end
from scenarios.launch import read_script
from scenarios.real_programs.node.nemesis import FAULTS, PROCESS_FAULTS, nemesis_script
from scenarios.real_programs.node.params import LATEST_REVISION, MAX_CLIENTS, NodeParams, read_node_names
from scenarios.real_programs.node.scenario import RealNodes
from scenarios.real_programs.node.workloads.models import read_models

NEMESIS_SOURCE = "--nemesis"  # the script name that its commands carry
MAX_NEMESIS_CHANGES = 10_000
SUSPICIOUS_BARE_LATENCY = 5
MAELSTROM_DEFAULTS = {"dialect": "maelstrom", "workload": "lin-kv", "rate": "5", "time_limit": "60", "clients": "1"}
_BARE_NUMBER = re.compile(r"[\d.,_]+(?:e[+-]?\d+)?")


@dataclass(frozen=True)
class NodeTest:
    """A test without its seed: the scenario's `params` as text, and the faults. `interval` is in µs."""

    params: Mapping[str, str]
    script: Sequence[ScheduledCommand]
    faults: frozenset[str]
    interval: int
    warnings: tuple[str, ...]
    has_service_faults: bool = False

    def commands(self, seed: int) -> list[ScheduledCommand]:
        """Return the user's script, and the random faults for `seed`."""
        text = nemesis_script(
            _read(self.params), self.faults, self.interval, seed, with_services=self.has_service_faults
        )
        return [*self.script, *read_script(text, RealNodes, NEMESIS_SOURCE)]


def plan_test(options: Mapping[str, Any], script: Sequence[ScheduledCommand], *, is_maelstrom: bool) -> NodeTest:
    """Return the test that `options` describe, by the names that `click` gives them. Raise ParameterError.

    With `is_maelstrom`, units and omitted options have Maelstrom's meanings.
    """
    given = {name: value for name, value in options.items() if value not in (None, ())}
    faults = _read_faults(given.pop("nemesis", ""))
    interval = given.pop("nemesis_interval", 10 * SECOND)
    has_service_faults = given.pop("service_faults", False)
    concurrency = given.pop("concurrency", None)
    if concurrency is not None and "clients" in given:
        raise ParameterError("--concurrency and --clients both set the number of clients; keep one of them")
    nodes = _read_nodes(given.pop("node_count", None), given.pop("nodes", None), given.pop("node", ()))
    params = {**(MAELSTROM_DEFAULTS if is_maelstrom else {}), **given, **nodes, "revision": str(LATEST_REVISION)}
    warnings = []
    if "latency" in given:
        is_bare = _BARE_NUMBER.fullmatch(given["latency"].strip().lower())
        params["latency"] = given["latency"].strip() + ("ms" if is_bare and is_maelstrom else "")
        latency_s = _read_option("latency", params["latency"])
        if is_bare and not is_maelstrom and latency_s >= SUSPICIOUS_BARE_LATENCY:
            warnings.append(
                f"--latency {latency_s:g} means {latency_s:g} seconds; write {latency_s:g}ms, or use --bin for "
                "Maelstrom's units"
            )
    if "availability" in given:
        params["availability"] = "1" if given["availability"].strip().lower() == "total" else given["availability"]
        _read_option("availability", params["availability"])
    elif is_maelstrom and _read(params).workload == "echo" and not script and faults.isdisjoint(PROCESS_FAULTS):
        params["availability"] = "1"  # Maelstrom's checker takes a missing echo as a wrong one
    if concurrency is not None:
        params["concurrency"] = str(_read_concurrency(concurrency, _read(params).nodes))
    if "time_limit" not in given:
        limit = round(_read(params).time_limit * SECOND)
        if (end := default_end(limit, script)) > limit:
            params["time_limit"] = format_duration(end)
    values = _read(params)
    _check_interval(values, faults, interval)
    warnings += _ineffective_options(values, faults, has_service_faults=has_service_faults)
    return NodeTest(params, script, faults, interval, tuple(warnings), has_service_faults)


def search_params(test: NodeTest, options: Mapping[str, Any]) -> dict[str, str]:
    """Return the parameters of `test` that a search must keep. It chooses those that the user's `options` omit."""
    chosen = [name for name in ("rate", "time_limit", "clients", "availability") if options[name] is None]
    params = {name: value for name, value in test.params.items() if name not in chosen}
    if (options["concurrency"] or "").strip().lower().endswith("n"):  # This must follow the number of nodes.
        per_node = int(params["concurrency"]) // _read(params).nodes
        if per_node <= (find_spec(NodeParams, "clients").high or 0):
            del params["concurrency"]
            params["clients"] = str(per_node)
    return params


def _read(params: Mapping[str, str]) -> NodeParams:
    values: NodeParams = read_params(NodeParams, params, RealNodes.name)
    return values


def _read_option(name: str, text: str) -> Any:
    """Return the value of the parameter `name`. An error names the option of the same name."""
    return read_value(replace(find_spec(NodeParams, name), name=f"--{name}"), text)


def _read_faults(text: str) -> frozenset[str]:
    faults = [fault.strip().lower() for fault in text.split(",") if fault.strip()]
    for fault in faults:
        if fault not in FAULTS:
            hint = suggest(fault, FAULTS) or f"; choose from {', '.join(FAULTS)}, or put other faults into a --script"
            raise ParameterError(f"--nemesis has no fault {abbreviate(fault)!r}{hint}")
    return frozenset(faults)


def _read_nodes(count: str | None, nodes: str | None, more_names: Sequence[str]) -> dict[str, str]:
    """Return the parameters for `--node-count`, `--nodes` and `--node`. As in Maelstrom, the first overrides."""
    if count is not None:
        return {"nodes": count}
    if nodes is not None and not more_names and not any(map(str.isalpha, nodes)):
        return {"nodes": str(_read_option("nodes", nodes))}
    if nodes is None and not more_names:
        return {}
    names = read_node_names(",".join([*([] if nodes is None else [nodes]), *more_names]))
    return {"nodes": str(len(names)), "node_ids": ",".join(names)}


def _read_concurrency(text: str, nodes: int) -> int:
    match = re.fullmatch(r"([0-9]{1,9})(n?)", text.strip().lower())
    if match is None:
        raise ParameterError(
            f"--concurrency={abbreviate(text)} is invalid: write a number of clients such as 10, or 2n for two per node"
        )
    clients = int(match[1]) * (nodes if match[2] else 1)
    if not 1 <= clients <= MAX_CLIENTS:
        raise ParameterError(f"--concurrency={text} is {clients:,} clients, but it must be from 1 to {MAX_CLIENTS:,}")
    return clients


def _check_interval(params: NodeParams, faults: frozenset[str], interval: int) -> None:
    lowest = max(MILLISECOND, params.time_limit * SECOND / MAX_NEMESIS_CHANGES)
    if faults and interval < lowest:
        raise ParameterError(f"--nemesis-interval must be at least {lowest / SECOND:g}s for this --time-limit")


def _ineffective_options(params: NodeParams, faults: frozenset[str], *, has_service_faults: bool) -> Iterator[str]:
    if "partition" in faults and params.nodes == 1 and not has_service_faults:
        yield "--nemesis partition has no effect on a single node; raise --node-count"
    for name, model in read_models(params.consistency_models).items() if params.workload.startswith("txn") else ():
        if not model.forbidden:
            yield f"the model {name} forbids no anomaly of transactions, as in Maelstrom; try strict-serializable"
