"""Everything that a release offered to programs is still there, and accepts what it accepted then."""

import copy
import json
import math
from pathlib import Path

import pytest

from tests.releases.surface import outputs, surface


def load(path):
    """Read a release's surface. The one of b20f924f has a layout of its own, which is converted."""
    found = json.loads(path.read_text("utf-8"))
    if toolbox := found.pop("toolbox", None):
        found["python"] |= {f"protocols.{name}": signature for name, signature in toolbox.items()}
        found["outputs"] = found["json"]
        found["json"] = {name: found["outputs"].pop(name) for name in ("list", "describe")}
        found["outputs"]["run workflow"] = without_findings(found["outputs"]["run workflow"])
    for scenario in found["scenarios"].values():
        scenario["run_json"] = without_findings(scenario["run_json"])
    return found


def without_findings(keys):
    """Whether a run has findings is a result, which may be corrected. The output of `analyze` has the same keys."""
    return [key for key in keys if "findings." not in key]


RELEASES = {path.parent.name: load(path) for path in Path(__file__).parent.glob("*/surface.json")}
OUTPUTS = {release: found.pop("outputs") for release, found in RELEASES.items() if "outputs" in found}

# The keys of `answers` are the wording of a tutorial's choices. Like help texts, they may change (docs/upgrading.md).
ANSWER_TEXTS = "experiments.steps.ask.answers."

EXCEPTIONS = {
    "fd11aa0": {
        # 71bdb66 contradicts these, and its form is kept. docs/upgrading.md explains each.
        "python/Note",
        *(f"python/Note.{field}" for field in ("serial", "index", "time", "agent", "kind", "data")),
        "python/Chain",
        "python/Context.load",
        "scenarios/pbft/invariants/total order",
        "scenarios/pbft/invariants/every request is answered",
        # Accepts kind= through **data, which the signature does not show. test_compat.py calls it.
        "python/Context.note",
    },
}


@pytest.fixture(scope="module")
def current():
    return json.loads(json.dumps(surface()))


def breaks(old, new, path=()):
    """The paths of everything in the surface `old` that `new` lacks or has changed."""
    if isinstance(old, list):
        return {"/".join((*path, one)) for one in old if one not in new and not one.startswith(ANSWER_TEXTS)}
    if not isinstance(old, dict):
        return set() if is_compatible(path, old, new) else {"/".join(path)}
    found = set()
    if path[-2:-1] == ("parameters",):
        unbounded = {"low": -math.inf, "high": math.inf}
        old, new = unbounded | old, unbounded | new
    for key, value in old.items():
        found |= breaks(value, new[key], (*path, key)) if key in new else {"/".join((*path, key))}
    return found


def is_compatible(path, old, new):
    if path[0] == "python":
        return old is None or (new is not None and accepts_same_calls(old.split(), new.split()))
    if path[0] == "actions":
        return True  # settings files name the id; its default key may change
    if path[-1] == "low":
        return new <= old
    if path[-1] == "high":
        return new >= old
    return new == old


def accepts_same_calls(old, new):
    """Whether every call that fits the arguments `old` means the same with the arguments `new`."""
    old_positions, new_positions = ([one.rstrip("=") for one in args if one[0] not in ":*"] for args in (old, new))
    if new_positions[: len(old_positions)] != old_positions:
        return False
    had_default, has_default = ({one.strip(":="): one.endswith("=") for one in args} for args in (old, new))
    required = {name for name, is_optional in has_default.items() if not is_optional and name[0] != "*"}
    return had_default.keys() <= has_default.keys() and all(had_default.get(name) is False for name in required)


def test_the_released_surfaces_are_found():
    releases = {"fd11aa0", "71bdb66", "b20f924f", "5c32c1de", "6b2f9c75", "ce7a2ccf", "638bac33", "36653122"}
    assert releases <= RELEASES.keys()
    assert "b20f924f" in OUTPUTS


@pytest.mark.parametrize("release", sorted(RELEASES))
def test_the_public_surface_of_a_release_is_intact(release, current):
    assert breaks(RELEASES[release], current) == EXCEPTIONS.get(release, set())


@pytest.mark.integration
def test_the_json_keys_of_other_commands_and_of_files_are_intact():
    assert breaks(OUTPUTS, dict.fromkeys(OUTPUTS, outputs())) == set()


@pytest.mark.parametrize(
    "path",
    [
        "python/simulate",
        "python/Context.send",
        "flags/hunt",
        "flags/run/--seed",
        "json/describe/horizon",
        "scenarios/raft",
        "scenarios/gossip/parameters/agents",
        "scenarios/gossip/parameters/protocol/choices/rumour",
        "scenarios/gossip/run_json/digest",
        "scenarios/gossip/run_metrics/coverage",
        "scenarios/gossip/metrics/coverage",
        "scenarios/pbft/invariants/agreement",
        "scenarios/pbft/commands/pay",
        "scenarios/pbft/misbehaviours/liar",
        "scenarios/gossip/experiments/first",
        "actions/crash",
    ],
)
def test_a_removal_is_reported(path, current):
    changed = copy.deepcopy(current)
    container, last = locate(changed, path)
    if isinstance(container, list):
        container.remove(last)
    else:
        del container[last]
    assert breaks(RELEASES["71bdb66"], changed) == {path}


@pytest.mark.parametrize(
    ("path", "value", "is_break"),
    [
        ("python/Context.send", "self target message", True),
        ("python/Context.send", "self message to", True),
        ("python/Context.send", "self to :message", True),
        ("python/Context.send", "self to message priority", True),
        ("python/Context.send", None, True),
        ("python/Context.send", "self to message= priority= :urgent=", False),
        ("python/Context.peers", "self role", True),
        ("python/Context.spawn", "self role", True),
        ("python/Context.request", "self to message :timeout :retries=", True),
        ("scenarios/gossip/parameters/agents/default", 41, True),
        ("scenarios/gossip/parameters/agents/low", 30, True),
        ("scenarios/gossip/parameters/agents/high", 50, True),
        ("scenarios/gossip/parameters/agents/high", 10**9, False),
    ],
)
def test_a_change_is_reported_if_it_can_break_a_program(path, value, is_break, current):
    changed = copy.deepcopy(current)
    container, last = locate(changed, path)
    container[last] = value
    assert breaks(RELEASES["71bdb66"], changed) == ({path} if is_break else set())


def locate(data, path):
    *parents, last = path.split("/")
    for key in parents:
        data = data[key]
    return data, last


def test_the_keys_can_be_listed_through_the_released_modules():
    from app.keys import BY_ID
    from app.panekeys import pane_keys

    assert set(RELEASES["45cc2bf6"]["actions"]) <= {*BY_ID, *pane_keys()}
