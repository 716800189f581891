"""A value that the user sets is used or refused. Only a default or a preset's value is derived from the others."""

import pytest

from engine.base.errors import ParameterError
from engine.declarations.params import specs
from scenarios.inputs.parameters import setup_warnings
from scenarios.launch import launch, launch_sides
from scenarios.presets import presets_of, with_changes, with_preset
from scenarios.registry import find
from scenarios.scaling.queries import cluster
from tests.support.scenarios import NAMES


def finished(name, params, until, script=""):
    sim = launch(name, params, 1, script)
    sim.finish(until)
    assert sim.failures == ()
    return sim


def pool_of(params, preset=None):
    """Return the minimum, initial and maximum size of the pool that a run of `scaling` has."""
    sim = launch("scaling", with_preset(find("scaling"), preset, params), 1)
    sizer = cluster.coordinator(sim).sizer
    assert (sim.params.min_workers, sim.params.max_workers) == (sizer.min_size, sizer.max_size)
    assert sim.warnings == ()
    return sizer.min_size, sim.lifecycle.roles.count("worker"), sizer.max_size


@pytest.mark.integration
def test_a_short_timeout_of_pbft_replaces_a_healthy_primary():
    runs = [finished("pbft", {"timeout": timeout}, 10) for timeout in (0.1, 0.2, 0.4)]
    assert len({sim.digest for sim in runs}) == 3
    assert runs[0].metrics()["view_changes"] > 0 == runs[2].metrics()["view_changes"]
    assert runs[0].metrics()["committed"] > 0


def test_the_default_timeout_of_pbft_follows_the_latency():
    sim = launch("pbft", {"latency": 1}, 1)
    assert (sim.params.timeout, sim.warnings) == (8, ())


@pytest.mark.integration
def test_the_timeout_of_an_embedded_pbft_follows_the_latency():
    _, _, pbft, _ = launch_sides(find("finality"), {"latency": 1}, 1)
    assert pbft.params.timeout == 8
    assert launch("hybrid", {"mode": "committee", "latency": 1}, 1).agents[0].group.timeout == 8


@pytest.mark.parametrize(
    ("preset", "params", "pool"),
    [
        (None, {"workers": 1}, (1, 1, 20)),
        (None, {"workers": 30}, (2, 30, 30)),
        (None, {"min_workers": 25}, (25, 25, 25)),
        (None, {"max_workers": 2}, (2, 2, 2)),
        (None, {"max_workers": 1}, (1, 1, 1)),
        ("demo", {"workers": 12}, (2, 12, 12)),
        ("demo", {"workers": 6}, (2, 6, 8)),
    ],
)
def test_the_sizes_of_a_pool_follow_those_that_are_set(preset, params, pool):
    assert pool_of(params, preset) == pool


def test_a_later_change_moves_the_maximum_of_the_demo_but_not_that_of_the_user():
    kind = find("scaling")
    grown = with_changes(kind, with_preset(kind, "demo", {"workers": 12}), {"workers": 14})
    assert pool_of(grown) == (2, 14, 14)
    with pytest.raises(ParameterError, match="workers=14 exceeds max_workers=5"):
        pool_of(with_changes(kind, with_preset(kind, "demo", {"max_workers": 5}), {"workers": 14}))


def test_the_maximum_of_the_demo_follows_a_topology_file(tmp_path):
    file = tmp_path / "ring.edges"
    file.write_text("".join([f"{node} {(node + 1) % 14}\n" for node in range(14)]), encoding="utf-8")
    assert pool_of({"topology": str(file)}, "demo") == (2, 12, 12)


@pytest.mark.parametrize(("params", "voters"), [({}, 3), ({"voters": 25}, 25)])
def test_weights_set_the_number_of_voters_unless_the_user_has(params, voters):
    assert launch("voting", {"weights": "3,1,1", **params}, 1).params.voters == voters


def test_the_demo_retains_the_blocks_that_the_confirmations_need():
    sim = launch("pow", with_preset(find("pow"), "demo", {"confirmations": 500}), 1)
    assert sim.warnings == () and sim.params.retain == 500


@pytest.mark.parametrize(
    ("name", "params", "message"),
    [
        ("scaling", {"workers": 1, "min_workers": 2}, "min_workers=2 exceeds workers=1"),
        ("scaling", {"workers": 6, "max_workers": 4}, "workers=6 exceeds max_workers=4"),
        ("scaling", {"min_workers": 6, "max_workers": 4}, "min_workers=6 exceeds max_workers=4"),
        ("scaling", {"teams": 3, "min_workers": 1}, "min_workers=1 is less than teams=3"),
        ("scaling", {"teams": 3, "max_workers": 2}, "max_workers=2 is less than teams=3"),
        ("scaling", {"teams": 3, "workers": 2, "policy": "fixed"}, "workers=2 is less than teams=3"),
        ("scaling", {"min_workers": 5, "policy": "fixed"}, "min_workers=5 exceeds workers=3"),
        ("pow", {"retain": 2}, "retain=2 is less than confirmations=6"),
        ("hybrid", {"retain": 2}, "retain=2 is less than confirmations=6"),
        ("finality", {"retain": 2}, "retain=2 is less than confirmations=6"),
        ("quorum", {"anti_entropy": 0.0001}, "anti_entropy=0.0001 is too short; use at least 0.001"),
    ],
)
def test_a_value_that_cannot_be_used_is_refused_with_its_limit(name, params, message):
    with pytest.raises(ParameterError, match=f"^{message}"):
        launch_sides(find(name), params, 1)


@pytest.mark.integration
@pytest.mark.parametrize(("others", "name"), [({}, "indirect"), ({"detector": "phi"}, "monitors")])
def test_a_number_of_peers_above_the_size_of_the_group_is_used_when_members_join(others, name):
    params = {"agents": 4, "loss": 0.2, **others}
    small, large = (finished("membership", {**params, name: count}, 20, "at 1s join\n" * 4) for count in (3, 7))
    assert small.digest != large.digest
    assert large.warnings[0].startswith(f"{name}=7 takes full effect only if members join")


def single_changes(kind):
    """Yield each change of one parameter to one of its choices, or to the lower end of its range."""
    for spec in specs(kind.Params):
        for value in (True, False) if spec.type == "yes/no" else spec.choices or (spec.low,):
            if value is not None:
                yield {spec.name: value}


@pytest.mark.integration
@pytest.mark.parametrize("name", NAMES)
def test_no_warning_says_that_the_value_of_a_preset_or_an_experiment_has_no_effect(name):
    kind, wrong = find(name), []
    for base in (*presets_of(kind).values(), *(experiment.params for experiment in kind.experiments)):
        for change in single_changes(kind):
            try:
                warnings = setup_warnings(kind, [{**base, **change}])
            except ParameterError:
                continue
            wrong += [text for text in warnings if " has no effect" in text and text.partition("=")[0] not in change]
    assert wrong == []


@pytest.mark.parametrize(
    ("name", "changes"),
    [
        ("pbft", {"rate": 0}),
        ("scaling", {"policy": "fixed", "workers": 12}),
        ("security", {"attack": "none", "mode": "mpc"}),
    ],
)
def test_a_run_does_not_warn_about_a_value_of_the_demo(name, changes):
    assert launch(name, with_preset(find(name), "demo", changes), 1).warnings == ()


def test_a_run_warns_about_a_value_that_the_user_set_in_the_demo():
    [warning] = launch("pbft", with_preset(find("pbft"), "demo", {"rate": 0, "requests": 5}), 1).warnings
    assert warning == "requests=5 has no effect with rate=0"
