"""Everything that a release offered to programs is still there, and accepts what it accepted then."""

import copy
import json

import pytest

from tests.releases.surface import outputs, surface
from tests.releases.union import UNION, add_release, breaks, load

RELEASES = {path.parent.name: load(path) for path in UNION.parent.glob("*/surface.json")} | {"all": load(UNION)}
OUTPUTS = {release: found.pop("outputs") for release, found in RELEASES.items() if "outputs" in found}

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


def test_the_union_has_the_oldest_surfaces_and_the_keys_of_outputs():
    for release in ("fd11aa0", "71bdb66"):
        assert breaks(RELEASES[release], RELEASES["all"]) == EXCEPTIONS.get(release, set())
    assert OUTPUTS["all"]["trace"]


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
    assert breaks(RELEASES["all"], changed) == {path}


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
    assert breaks(RELEASES["all"], changed) == ({path} if is_break else set())


def test_a_release_joins_the_union_only_if_it_breaks_nothing(tmp_path):
    path = tmp_path / "surface.json"
    path.write_text(json.dumps({"scenarios": {}, "flags": {"run": ["--seed"]}}), encoding="utf-8")
    add_release({"scenarios": {}, "flags": {"run": ["--seed", "--until"]}}, path)
    with pytest.raises(ValueError, match="flags/run/--until"):
        add_release({"scenarios": {}, "flags": {"run": ["--seed"]}}, path)
    assert load(path)["flags"] == {"run": ["--seed", "--until"]}


def locate(data, path):
    *parents, last = path.split("/")
    for key in parents:
        data = data[key]
    return data, last


def test_the_keys_can_be_listed_through_the_released_modules():
    from app.keys import BY_ID
    from app.panekeys import pane_keys

    assert set(RELEASES["all"]["actions"]) <= {*BY_ID, *pane_keys()}
