"""The public surface of Swarmscope as plain data."""

import inspect
import json
import warnings
from enum import EnumType
from pathlib import Path
from tempfile import TemporaryDirectory

import click
from click.testing import CliRunner

import swarmscope
from app.entry.commandline.commands import cli
from app.ui.bindings.actions import BY_ID
from app.ui.bindings.pane_keys import pane_keys

MARKS = {"VAR_POSITIONAL": "*", "VAR_KEYWORD": "**", "KEYWORD_ONLY": ":"}

DATA = ("params.", ".default.", ".evidence.", ".output.", "parts.")
"""The JSON keys below these are data, not part of a format."""

JSON_COMMANDS = (
    "paths",
    "commands raft",
    "protocols raft",
    "tutorials",
    "tutorials raft",
    "analyze {}",
    "profile raft pbft --until 2s",
    "sweep gossip -p agents=4,6 --seeds 2 --jobs 1",
    "bench generals",
    "run workflow",
)
"""`{}` stands for a recording of Raft with a crash."""


def surface():
    """Python names, flags, JSON keys, the contents of each scenario, and action ids."""
    listed = json_output("list")
    described = {one["name"]: json_output("describe", one["name"]) for one in listed}
    return {
        "python": python_names(),
        "flags": flags(cli),
        "json": {"list": sorted(json_keys(listed)), "describe": sorted(json_keys(list(described.values())))},
        "scenarios": {name: scenario(description) for name, description in described.items()},
        "actions": {name: action.key for name, action in BY_ID.items()} | pane_keys(),
    }


def python_names():
    """Each public name and class member, with its signature if it has one."""
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        exported = {name: getattr(swarmscope, name) for name in swarmscope.__all__}
    for name in swarmscope.protocols.__all__:
        value = getattr(swarmscope.protocols, name)
        exported[f"protocols.{name}"] = value
        if inspect.ismodule(value):
            exported |= {f"protocols.{name}.{member}": one for member, one in definitions(value).items()}
    found = {}
    for name, value in exported.items():
        found[name] = signature(value) if inspect.isclass(value) or inspect.isfunction(value) else None
        if inspect.isclass(value):
            found |= {f"{name}.{member}": text for member, text in members(value).items()}
    for member in vars(swarmscope.simulate("gossip", events=1)):
        if not member.startswith("_"):
            found.setdefault(f"Simulation.{member}", None)
    return found


def definitions(module):
    """The public names that a module exports or defines itself."""
    return {
        name: value
        for name, value in vars(module).items()
        if not name.startswith("_")
        and (name in getattr(module, "__all__", ()) or getattr(value, "__module__", None) == module.__name__)
    }


def members(kind):
    return {
        name: signature(value) if inspect.isfunction(value) else None
        for base in reversed(kind.__mro__)
        if base.__module__ not in ("builtins", "typing")
        for name, value in vars(base).items()
        if not name.startswith("_")
    }


def signature(function):
    """The arguments in order: `name=` has a default, and `:name` is keyword-only."""
    if isinstance(function, EnumType):  # Its signature is Python's own, and differs between versions.
        return None
    try:
        parameters = inspect.signature(function).parameters.values()
    except (TypeError, ValueError):
        return None
    return " ".join(
        MARKS.get(one.kind.name, "") + one.name + "=" * (one.default is not one.empty) for one in parameters
    )


def flags(command, *path):
    """The flags of `command` and of its subcommands, by the words that name each."""
    parameters = command.get_params(click.Context(command, **cli.context_settings))
    options = [one for one in parameters if isinstance(one, click.Option)]
    found = {" ".join(path): [flag for one in options for flag in (*one.opts, *one.secondary_opts)]}
    for name, subcommand in getattr(command, "commands", {}).items():
        found |= flags(subcommand, *path, name)
    return found


def scenario(description):
    run = json_output("run", description["name"], "--events", "50")
    found = {
        "parameters": {
            one["name"]: {key: one[key] for key in ("default", "low", "high", "choices") if one[key] not in (None, [])}
            for one in description["parameters"]
        },
        "run_json": sorted(json_keys(run)),
        "run_metrics": list(run.get("metrics", ())),
    }
    for part in ("metrics", "invariants", "commands", "misbehaviours", "experiments"):
        found[part] = [one.get("name") or one["usage"].split()[0] for one in description[part]]
    for part in ("presets", "titles"):
        found[part] = [one if isinstance(one, str) else one["name"] for one in description.get(part, ())]
    return found


def outputs():
    """The JSON keys of a trace, of a JSON Lines export, and of each of `JSON_COMMANDS`."""
    with TemporaryDirectory() as folder:
        recording, script, trace, export = (
            Path(folder, name) for name in ("raft.swarm", "script.txt", "trace", "jsonl")
        )
        script.write_text("at 1s crash s1,s2,s3", encoding="utf-8")
        invoke("run", "raft", "--until", "5s", "--script", script, "--record", recording, "--trace", trace)
        invoke("export", recording, "--to", "jsonl", "--until", "1s", "-o", export)
        found = {path.name: json.loads(path.read_bytes().splitlines()[0]).keys() for path in (trace, export)}
        for command in JSON_COMMANDS:
            found[command] = json_keys(json_output(*(word.format(recording) for word in command.split())))
    return {name: sorted(keys) for name, keys in found.items()}


def invoke(*args):
    return CliRunner().invoke(cli, list(map(str, args)), catch_exceptions=False).stdout


def json_output(*args):
    return json.loads(invoke(*args, "--json"))


def json_keys(data, prefix=""):
    """The dotted paths of all keys, without the names of parameters and metrics."""
    if isinstance(data, list):
        return {key for one in data for key in json_keys(one, prefix)}
    if not isinstance(data, dict) or prefix.endswith(DATA):
        return set()
    found = {prefix + key for key in data}
    for key, value in data.items():
        if not (key == "metrics" and isinstance(value, dict)):
            found |= json_keys(value, f"{prefix}{key}.")
    return found
