"""The gossip views: propagation and its theory curve, the update matrix, metrics, agent rows and events."""

import math
from typing import Any

import pytest

from engine.base.viewdata.formatting import format_metric
from engine.base.viewdata.main_view import Curve, Matrix, Spread, StageView
from engine.base.viewdata.panes import MetricView
from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.gossip.checks import theory
from scenarios.gossip.scenario import Gossip
from scenarios.gossip.screen import views
from scenarios.launch import launch
from tests.support.demos import demo
from tests.support.handlers import started_run
from widgets.kit.viewport import Viewport
from widgets.main_view.layout import compose
from widgets.main_view.registry import draw
from widgets.messages.traffic.placement import place

pytestmark = pytest.mark.usefixtures("few_samples")


def watch(until: float, script: str = "", seed: int = 1, **params: Any) -> tuple[Simulation, Framer]:
    """Run gossip with recording on, and return the run and a framer for it."""
    sim = launch("gossip", params, seed, script)
    sim.record = True
    sim.run(until=until)
    return sim, Framer(sim)


PARTITION = "at 5s partition a-0*,a-1* | a-2*,a-3*,a-4*\nat 6s rumour a-01 the bridge is closed\nat 15s heal"


def parts(sim: Simulation) -> list[type]:
    """Return the kinds of parts in the zoomed main view."""
    main_view = sim.scenario.stage(sim)
    assert isinstance(main_view, StageView)
    return [type(part) for part in main_view.zoomed().parts]


def glyphs(matrix: Matrix, name: str) -> str:
    row = matrix.cells[matrix.rows.index(name)]
    return "".join(matrix.legend[cell].glyph for cell in row)


def theory_of(sim: Simulation) -> Curve | None:
    return views.spread_view(sim).theory


def metric_views(sim: Simulation) -> dict[str, MetricView]:
    return {view.name: view for view in sim.scenario.metric_views(sim)}


def expected(sim: Simulation) -> dict[str, str]:
    return {name: view.theory for name, view in metric_views(sim).items() if view.theory}


# --- the update matrix ------------------------------------------------------------------------------


def test_the_matrix_shows_each_agents_updates() -> None:
    sim, _ = watch(6, "at 5s crash a-03\nat 5.5s freeze a-02,a-04,a-05,a-06\nat 5.6s rumour a-01 news", agents=6)
    matrix = views.update_matrix(sim)
    assert matrix.columns == ("f1", "f2")
    assert matrix.rows == ("a-01", "a-02", "a-03", "a-04", "a-05", "a-06")
    assert [glyphs(matrix, name) for name in matrix.rows] == ["■■", "■□", "✕✕", "■□", "■□", "■□"]
    assert matrix.column_notes == ("100%", "20%")
    assert matrix.row_ids == tuple(range(6))


def test_an_older_version_has_its_own_glyph() -> None:
    sim, _ = watch(6, "at 5s freeze a-02\nat 5s update a-01 f1 news", agents=4)
    matrix = views.update_matrix(sim)
    assert glyphs(matrix, "a-02") == "◪"
    assert glyphs(matrix, "a-01") == "■"


def test_a_rumour_that_is_spread_looks_different_from_one_that_is_known() -> None:
    sim, _ = watch(0.0, agents=4, protocol="rumour")
    assert glyphs(views.update_matrix(sim), "a-01") == "▣"
    sim.run(until=40)
    assert glyphs(views.update_matrix(sim), "a-01") == "■"
    meanings = [cell.meaning for cell in views.update_matrix(sim).legend]
    assert len(set(meanings)) == len(meanings) == 5


def test_fabricated_updates_have_a_column() -> None:
    sim, _ = watch(10, "at 2s byzantine a-03 fabricator", agents=5)
    matrix = views.update_matrix(sim)
    assert matrix.columns == ("f1", "lie of a-03")
    assert matrix.column_notes == ("100%", "100%")


@pytest.mark.integration
def test_a_column_says_100_percent_only_when_all_know() -> None:
    sim, _ = watch(0.0, agents=300, mode="push", seed=2)
    while sim.metrics()["coverage"] < 1.0:
        assert views.update_matrix(sim).column_notes != ("100%",)
        sim.run(events=100)
    assert views.update_matrix(sim).column_notes == ("100%",)


def test_the_newest_updates_are_shown() -> None:
    sim, _ = watch(1, agents=5, rumours=12)
    assert views.update_matrix(sim).columns == tuple(f"f{number}" for number in range(5, 13))
    assert sim.scenario.stage(sim).title == "Propagation of update f12"  # type: ignore[union-attr]


# --- propagation ------------------------------------------------------------------------------------


@pytest.mark.integration
def test_receipts_are_in_order_and_name_their_sender() -> None:
    sim, _ = watch(20, agents=30)
    part = views.spread_view(sim)
    first, *others = part.hearings
    assert (first.name, first.teller, first.time, part.agents, len(others)) == ("a-01", -1, 0, 30, 29)
    times = {one.agent: one.time for one in part.hearings}
    assert list(times.values()) == sorted(times.values())
    assert times == {agent.id: agent.learned["f1"] for agent in sim.agents}  # type: ignore[attr-defined]
    for one in others:
        assert times[one.teller] <= one.told < one.time < one.told + 110_000, "messages take up to 0.1 s"


@pytest.mark.integration
def test_receipts_outlast_the_trace() -> None:
    sim, _ = watch(8, agents=40)
    hearings = views.spread_view(sim).hearings
    sim.run(until=60)
    assert sim.events > sim.trace_capacity + 400
    assert len(hearings) == 40 and views.spread_view(sim).hearings == hearings


@pytest.mark.integration
def test_receipts_are_restored_by_a_rewind() -> None:
    sim, _ = watch(1.5, "at 2s partition a-0* | a-1*,a-2*,a-3*,a-40\nat 3s rumour a-02 news", agents=40)
    then, before = sim.checkpoint(), views.spread_view(sim)
    sim.run(until=6)
    after = views.spread_view(sim)
    assert after.hearings[0].name == "a-02" and after.cuts == ((2_000_000, -1),)
    sim.restore(then)
    assert views.spread_view(sim) == before
    sim.run(until=6)
    assert views.spread_view(sim) == after


def test_a_partition_is_shown_until_the_heal() -> None:
    sim, _ = watch(8, "at 5s partition a-0* | a-1*\nat 6s rumour a-01 news\nat 7s partition a-01 | a-02", agents=19)
    assert views.spread_view(sim).cuts == ((5_000_000, -1),)
    sim.apply("heal")
    assert views.spread_view(sim).cuts == ((5_000_000, 8_000_000),)
    sim.apply("rumour a-03 more")
    assert views.spread_view(sim).cuts == (), "it was over when this began"


@pytest.mark.integration
def test_the_winning_version_is_followed() -> None:
    script = "at 5s partition a-0* | a-1*\nat 6s update a-12 f1 one\nat 6s update a-03 f1 other"
    sim, _ = watch(12, script, agents=19)
    part = views.spread_view(sim)
    assert part.hearings[0].name == "a-12" and {one.name[:3] for one in part.hearings} == {"a-1"}
    assert parts(sim) == [Matrix, Spread]
    assert sim.scenario.stage(sim).title == "Propagation of update f1, version 2"  # type: ignore[union-attr]
    sim.apply("heal")
    sim.run(until=20)
    assert len(views.spread_view(sim).hearings) == 19


def test_the_matrix_is_hidden_once_agents_converge() -> None:
    sim, _ = watch(0.5, agents=12, rumours=2)
    assert parts(sim) == [Matrix, Spread]
    sim.run(until=20)
    assert parts(sim) == [Spread]


def test_crashed_agents_count_only_if_informed() -> None:
    sim, _ = watch(0.0, "crash a-02,a-03", agents=10)
    assert views.spread_view(sim).agents == 8
    sim.apply("crash a-01")
    part = views.spread_view(sim)
    assert part.agents == 8 and [one.down for one in part.hearings] == [True]


@pytest.mark.parametrize("latency", [0.05, 0.4])
def test_a_receipt_lost_in_a_crash_is_removed(latency: float) -> None:
    sim, _ = watch(0.0, agents=12, timing="rounds", latency=latency, latency_model="constant")
    while len(views.spread_view(sim).hearings) < 2:
        sim.run(events=1)
    heard = views.spread_view(sim).hearings[1].name
    sim.apply(f"crash {heard}")
    sim.apply(f"restart {heard}")
    assert heard not in [one.name for one in views.spread_view(sim).hearings]
    sim.run(until=20)
    assert len(views.spread_view(sim).hearings) == 12


def detail_lines(sim: Simulation, name: str) -> list[str]:
    found = sim.scenario.detail(sim, name)
    assert found is not None and found.title == name
    return [text for text, _ in found.lines]


@pytest.mark.integration
def test_details_show_the_sender_time_and_path() -> None:
    sim, _ = watch(16.35, PARTITION, seed=7)
    assert detail_lines(sim, "a-31") == [
        "received update f2 from a-26 at 16.15s, sent at 16.12s",
        "6 hops, 10.15s after publication",
        "a-01 → a-07 → a-16 → a-06 → a-18 → a-26 → a-31",
    ]
    assert detail_lines(sim, "a-01")[0] == "published update f2 at 6s"
    assert detail_lines(sim, "a-01")[1].startswith("spread it to a-07")


def test_details_explain_a_missing_update() -> None:
    sim, _ = watch(6, PARTITION, seed=7)
    assert detail_lines(sim, "a-31") == ["has not received update f2: partitioned from all informed agents"]
    assert detail_lines(sim, "a-02") == ["has not received update f2 yet"]
    sim.apply("crash a-02")
    assert detail_lines(sim, "a-02") == ["has not received update f2: crashed"]


# --- the theory curve -------------------------------------------------------------------------------


@pytest.mark.integration
def test_theory_starts_at_publication() -> None:
    sim, _ = watch(30, "at 20s rumour a-01 news", agents=30, timing="poisson")
    curve = theory_of(sim)
    assert curve is not None
    assert curve.xs[0] == 20.0 and curve.ys[0] == pytest.approx(1 / 30)


@pytest.mark.integration
@pytest.mark.parametrize("timing", ["rounds", "periodic", "poisson"])
def test_theory_levels_off_during_a_partition(timing: str) -> None:
    sim, _ = watch(40, PARTITION.replace("15s", "30s"), agents=40, timing=timing)
    curve = theory_of(sim)
    assert curve is not None
    at = dict(zip(curve.xs, curve.ys, strict=True))
    assert max(share for time, share in at.items() if time < 29.9) == pytest.approx(19 / 40, abs=0.001)
    assert max(at.values()) > 0.99


@pytest.mark.integration
@pytest.mark.parametrize("side", ["50%", "a-0999"])
def test_theory_restarts_from_the_measured_coverage_at_a_partition(side: str) -> None:
    sim, _ = watch(2.5, f"at 2500ms partition {side} | *", agents=1000)
    curve = theory_of(sim)
    assert curve is not None and curve.xs[0] == pytest.approx(2.5, abs=0.2)
    assert curve.ys[0] == pytest.approx(sim.metrics()["coverage"], rel=0.1)  # it is known in steps of 8 %


@pytest.mark.integration
def test_no_theory_for_partial_or_repeated_partitions() -> None:
    twice = "at 0.5s partition a-0* | a-1*\nat 1s heal\nat 1.5s partition a-0* | a-1*"
    for script in ("at 2s partition a-01 | a-02", "at 2s partition a-01 > *", twice):
        sim, _ = watch(3, script, agents=19)
        assert theory_of(sim) is None, script


@pytest.mark.parametrize("published", [4.0, 4.5])
def test_in_rounds_theory_starts_with_the_first_round_after_it(published: float) -> None:
    sim, _ = watch(12, f"at {published}s rumour a-01 news", agents=30, timing="rounds")
    curve = theory_of(sim)
    assert curve is not None
    assert curve.xs[:2] == (math.ceil(published), math.ceil(published) + 1.0)
    assert curve.ys[:4] == theory.rounds_curve(30, "push-pull", 1, 0.0, 4)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("params", "label"),
    [
        ({"timing": "rounds"}, "theory"),
        ({"timing": "poisson"}, "theory"),
        ({"timing": "periodic"}, "theory"),
        ({"timing": "periodic", "partner": "any", "fanout": 3, "mode": "pull"}, "theory"),
        ({"protocol": "rumour", "mode": "push"}, "theory, 1 − e^−traffic"),
    ],
)
def test_the_theory_curve_is_labelled(params: dict[str, Any], label: str) -> None:
    sim, _ = watch(5, agents=60, **params)
    curve = theory_of(sim)
    assert curve is not None and curve.label == label


@pytest.mark.parametrize(
    "params",
    [
        {"timing": "rounds", "latency": 0.5},
        {"protocol": "rumour", "mode": "pull"},
        {"protocol": "rumour", "mode": "push", "topology": "ring"},
        {"protocol": "rumour", "mode": "push", "agents": 20},
        {"timing": "rounds", "latency": 0.25, "latency_model": "lognormal"},
        {"timing": "poisson", "topology": "ring"},
        {"timing": "rounds", "topology": "star"},
        {"loss": 1.0},
        {"rumours": 0},
    ],
)
def test_where_no_theory_fits_none_is_shown(params: dict[str, Any]) -> None:
    sim, _ = watch(5, **{"agents": 60, **params})
    assert theory_of(sim) is None
    assert expected(sim) == {}


WITH_THEORY: list[dict[str, Any]] = [
    {"timing": "rounds"},
    {"timing": "poisson", "latency": 0.0, "mode": "pull"},
    {"timing": "periodic", "mode": "push"},
    {"protocol": "rumour", "mode": "push"},
]
DISTURBANCES = (
    "crash a-03", "freeze a-03", "leave a-03", "join 1", "partition a-0* | a-1*", "loss 10%", "latency 1s",
    "duplicate 10%", "reorder 10%", "bandwidth 64kB/s", "skew a-03 +1s", "slow a-03 2x", "byzantine a-03 liar",
    "crash a-03\nrestart a-03", "partition a-0* | a-1*\nheal",
)  # fmt: skip


@pytest.mark.integration
@pytest.mark.parametrize("params", WITH_THEORY, ids=str)
@pytest.mark.parametrize("command", DISTURBANCES)
def test_a_command_that_breaks_a_premise_withdraws_the_theory(command: str, params: dict[str, Any]) -> None:
    sim, _ = watch(1.5, agents=50, **params)
    assert theory_of(sim) is not None
    beside = set(expected(sim))
    for line in command.splitlines():
        sim.apply(line)
    curve = theory_of(sim)
    starts_again = command.startswith(("crash", "loss")) and params.get("timing") in ("poisson", "periodic")
    assert (curve and curve.xs[0]) == (1.5 if starts_again else None) and expected(sim) == {}
    for name in beside:
        assert metric_views(sim)[name].help.endswith(f"; no theory: {command.split()[0]} since 1.5s")
    sim.run(until=1.6)
    assert all(math.isnan(sim.series.expected[name][-1]) for name in beside)


def test_the_curve_allows_several_updates() -> None:
    script = "at 2s rumour a-02 news\nat 3s update a-02 f2 better"
    sim, _ = watch(6, script, agents=60, timing="rounds")
    assert theory_of(sim) is not None
    assert metric_views(sim)["rounds_to_all"].help.endswith("; no theory: assumes a single update")


@pytest.mark.integration
def test_distrust_withdraws_the_theory() -> None:
    sim, _ = watch(60, agents=5, loss=0.4, timing="rounds", seed=3)
    assert sim.meters.value("distrusts")
    assert theory_of(sim) is None
    assert metric_views(sim)["rounds_to_all"].help.endswith("; no theory: assumes that no agent avoids a peer")


@pytest.mark.parametrize(
    ("params", "why"),
    [
        ({"fanout": 2, "latency": 0.0, "timing": "poisson"}, "assumes a fanout of 1"),
        ({"timing": "poisson"}, "assumes zero latency"),
        ({"latency": 0.0}, "assumes Poisson timing"),
        ({"latency": 0.0, "timing": "poisson", "topology": "ring"}, "assumes a mesh"),
        ({"latency": 0.0, "timing": "poisson", "protocol": "rumour"}, "assumes anti-entropy"),
    ],
)
def test_help_says_which_premise_does_not_hold(params: dict[str, Any], why: str) -> None:
    sim, _ = watch(1, agents=60, **params)
    assert metric_views(sim)["time_to_all"].help.endswith(f"; no theory: {why}")


@pytest.mark.integration
def test_measured_spread_follows_theory() -> None:
    """From a tenth to nine tenths, since the first few take their time at random."""
    sim, _ = watch(15, agents=2000, timing="poisson", latency=0.3, latency_model="constant", seed=4)
    part = views.spread_view(sim)
    assert part.theory is not None
    measured = Curve(
        "measured", *zip(*[(one.time / 1e6, at / 2000) for at, one in enumerate(part.hearings, 1)], strict=True)
    )

    def between(curve: Curve) -> float:
        at = [next(x for x, y in zip(curve.xs, curve.ys, strict=True) if y >= share) for share in (0.1, 0.9)]
        return at[1] - at[0]

    assert between(measured) == pytest.approx(between(part.theory), rel=0.1)
    assert between(measured) > 1.15 * math.log(81) / 2, "without delays it would be quicker"


@pytest.fixture(scope="module")
def pushed_rumour() -> Simulation:
    """A finished run of rumour mongering. Tests must not change it."""
    return watch(40, agents=1000, protocol="rumour", mode="push", k=1, timing="rounds")[0]


@pytest.mark.integration
def test_the_residue_of_a_pushed_rumour_follows_its_traffic(pushed_rumour: Simulation) -> None:
    sim = pushed_rumour
    by_traffic = theory_of(sim)
    assert by_traffic is not None
    for y, predicted in zip(sim.series["heard f1"], by_traffic.ys, strict=True):
        assert y == pytest.approx(predicted, abs=0.05)


# --- metrics ----------------------------------------------------------------------------------------


@pytest.mark.integration
def test_metrics_show_their_expected_values() -> None:
    assert expected(watch(3, agents=1000, timing="rounds")[0]) == {"rounds_to_all": "9.15"}
    assert expected(watch(3, agents=1000, timing="rounds", mode="push")[0]) == {"rounds_to_all": "18.03"}
    assert expected(watch(3, agents=50, timing="rounds", topology="ring")[0]) == {}
    assert expected(watch(3, agents=1000, timing="poisson", latency=0, mode="pull")[0]) == {"time_to_all": "14.95"}
    assert expected(watch(3, agents=50, timing="poisson", latency=0, mode="push", partner="any")[0]) == {
        "time_to_all": "8.96"
    }
    assert expected(watch(3, agents=1000, timing="poisson")[0]) == {}, "messages take time"
    assert expected(watch(3, agents=50)[0]) == {}, "no formula holds for regular calls"


@pytest.mark.integration
def test_expected_residue_follows_the_traffic(pushed_rumour: Simulation) -> None:
    sim = pushed_rumour
    residue = metric_views(sim)["residue"]
    assert residue.theory == f"{100 * math.exp(-sim.metrics()['updates_per_agent']):.1f}%"
    assert len(residue.theory_series) == len(residue.series)
    assert residue.theory_series[0] == pytest.approx(1.0, abs=0.01)


def test_single_update_theory_is_hidden_for_two() -> None:
    sim, _ = watch(3, agents=20, timing="rounds", rumours=2)
    assert expected(sim) == {}
    one, _ = watch(3, agents=20, protocol="rumour", mode="push", rumours=2)
    assert expected(one) == {}


def test_every_metric_is_shown_with_help() -> None:
    sim, _ = watch(3, agents=20)
    assert metric_views(sim).keys() == {spec.name for spec in Gossip.metrics}
    assert all(view.help and view.value for view in metric_views(sim).values())
    assert metric_views(sim)["rounds_to_all"].value == "–"
    assert metric_views(sim)["coverage"].value.endswith("%")


# --- agents ---------------------------------------------------------------------------------------


@pytest.mark.integration
def test_an_agent_row_shows_its_updates_and_reputation() -> None:
    _, framer = watch(20, "at 3s byzantine a-02 silent\nat 12s rumour a-01 news", agents=5)
    rows = {row.name: row for row in framer.agents().rows}
    cells = dict(zip([column.key for column in Gossip.columns], rows["a-03"].cells, strict=True))
    assert rows["a-03"].state == "informed"
    assert cells["facts"] == "2" and cells["hot"] == ""
    assert 12.0 <= float(cells["heard"].removesuffix("s")) < 20.0
    assert int(cells["known"]) >= 3
    doubts = {name: row.cells[4] for name, row in rows.items()}
    assert doubts["a-02"] == "4" and set(doubts.values()) == {"4", ""}


@pytest.mark.integration
def test_the_state_of_a_rumour_monger() -> None:
    sim, framer = watch(0.0, agents=5, protocol="rumour")
    assert [framer.row(agent).state for agent in (0, 1)] == ["infective", "susceptible"]
    sim.run(until=60)
    assert framer.row(0).state == "removed"
    assert watch(1.0, agents=5, rumours=0)[1].row(0).state == ""


def test_the_network_colours_informed_agents() -> None:
    _, framer = watch(0.0, agents=5)
    assert [node.tone for node in framer.network().nodes] == ["plain", "dim", "dim", "dim", "dim"]
    assert watch(0.0, agents=5, rumours=0)[1].network().nodes[0].tone == "dim"


def test_the_inspector_shows_plain_data() -> None:
    _, framer = watch(5.0, agents=5)
    names = {item.attribute for item in framer.inspect(2).state}
    assert {"facts", "learned", "reputation", "view", "capability"} <= names
    assert all(not name.startswith("_") for name in names)


# --- events -----------------------------------------------------------------------------------------


def event_texts(sim: Simulation, framer: Framer) -> list[str]:
    return [line.text for line in framer.event_lines()]


@pytest.mark.integration
def test_events_of_one_update() -> None:
    sim, framer = watch(20, agents=40)
    lines = event_texts(sim, framer)
    assert lines[0] == "a-01 publishes update f1: “the ferry leaves at noon”."
    assert lines[1] == "A quarter of the agents (10/40) have update f1."
    assert lines[2] == "Half of the agents (20/40) have update f1."
    assert lines[3] == "90% of the agents (36/40) have update f1."
    last = max((agent for agent in sim.agents), key=lambda agent: agent.learned["f1"])  # type: ignore[attr-defined]
    assert lines[4].startswith(f"{last.name} is the last to receive update f1: all agents have it after ")
    assert len(lines) == 5


FAULTS = (
    "at 3s crash a-0[2-5]\nat 4s join 2\nat 6s restart *\nat 7s byzantine a-07 liar\nat 8s update a-01 f1 news\n"
    "at 9s leave a-09\nat 10s byzantine a-08 silent\nat 12s partition a-0* | a-1*\nat 14s rumour a-01 more\nat 20s heal"
)


@pytest.mark.integration
@pytest.mark.parametrize("protocol", ["anti-entropy", "rumour"])
@pytest.mark.parametrize("timing", ["rounds", "periodic"])
def test_events_do_not_depend_on_the_refresh_rate(timing: str, protocol: str) -> None:
    params: dict[str, Any] = {"agents": 16, "timing": timing, "protocol": protocol}
    sim, framer = watch(39.5, FAULTS, **params)
    at_once = event_texts(sim, framer)
    again, other = watch(0.0, FAULTS, **params)
    while again.now < 39_500_000:
        again.run_to(39_500_000, 1)
        other.event_lines()
    assert event_texts(again, other) == at_once
    assert len(at_once) > 15


@pytest.mark.integration
def test_events_report_versions_newcomers_and_convergence() -> None:
    script = "at 8s update a-02 f1 changed\nat 12s join 1"
    sim, framer = watch(60, script, agents=10)
    lines = event_texts(sim, framer)
    assert "a-02 publishes version 2 of update f1: “changed”." in lines
    assert "All live agents have converged on version 2 of update f1: “changed”." in lines
    assert any("discovers the new agent a-11 (capability:" in line for line in lines)
    assert "a-11 catches up on update f1: all agents have it again." in lines
    assert "Half of the agents have discovered a-11 through gossip." in lines


@pytest.mark.integration
def test_a_rumour_that_dies_out_is_reported_once() -> None:
    for mode, feedback, k in (("push", True, 1), ("push", False, 1), ("pull", True, 2)):
        for timing in ("rounds", "periodic"):
            sim, framer = watch(
                60, agents=60, protocol="rumour", mode=mode, feedback=feedback, k=k, timing=timing, removal="coin"
            )
            ends = [line for line in event_texts(sim, framer) if line.startswith("Rumour f1 has died out; ")]
            left = round(60 * sim.metrics()["residue"])
            outcome = f"{left} of 60 agents never received it" if left else "all agents received it"
            assert ends == [f"Rumour f1 has died out; {outcome}."]


@pytest.mark.integration
def test_distrust_is_reported() -> None:
    sim, framer = watch(60, "at 1s byzantine a-04 silent", agents=8)
    lines = event_texts(sim, framer)
    assert any(line.endswith(" stops trusting a-04, which did not reply.") for line in lines)
    assert "Half of the agents distrust and avoid a-04." in lines
    sim, framer = watch(60, "at 6s byzantine a-04 liar", agents=8)
    assert any(", which sent a conflicting update." in line for line in event_texts(sim, framer))


# --- faults and key events --------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize(
    "script",
    [
        "at 2s crash *",
        "at 2s leave a-0[1-5]\nat 2s crash a-06",
        "at 2s byzantine * silent\nat 3s byzantine * liar\nat 4s byzantine * fabricator",
        "at 1s loss 100%\nat 2s rumour a-02 x",
        FAULTS.replace("a-1*", "a-1[0-9]"),
    ],
)
@pytest.mark.parametrize("protocol", ["anti-entropy", "rumour"])
@pytest.mark.parametrize("rumours", [0, 1])
def test_every_pane_can_be_drawn_at_any_time(rumours: int, protocol: str, script: str) -> None:
    agents = 16 if "a-09" in script else 6
    if not rumours:
        script = "\n".join(line for line in script.splitlines() if "update" not in line)
    sim, framer = watch(0.0, script, agents=agents, rumours=rumours, protocol=protocol)
    for _ in range(12):
        frame = framer.frame()
        assert frame.main_view is not None and frame.metrics is not None and frame.agents is not None
        matrix, part = views.update_matrix(sim), views.spread_view(sim)
        assert all(len(row) == len(matrix.columns) for row in matrix.cells)
        assert len(matrix.rows) == len(matrix.cells) == len(sim.present())
        assert len(part.hearings) <= part.agents
        if part.theory is not None:
            assert len(part.theory.xs) == len(part.theory.ys)
            assert all(0.0 <= y <= 1.0 for y in part.theory.ys)
        sim.run(until=sim.seconds + 1.1)


def key_events(sim: Simulation) -> list[tuple[str, str, str]]:
    found = [sim.scenario.key_event(sim, note) for note in sim.trace.notes]
    return [(mark.kind, mark.glyph, mark.text) for mark in found if mark is not None]


@pytest.mark.integration
def test_a_rumour_leaves_a_key_event_at_its_start_its_half_and_its_end() -> None:
    sim, _ = watch(30, "at 6s join 5", agents=30)
    assert key_events(sim) == [
        ("published", "♪", "a-01 publishes f1"),
        ("half informed", "◑", "half have f1"),
        ("all informed", "◉", "all have f1"),
    ]


@pytest.mark.integration
def test_a_new_version_distrust_and_cold_rumours_are_key_events() -> None:
    sim, _ = watch(30, "at 1s byzantine a-05 liar\nat 15s update a-01 f1 it is open", agents=30)
    found = key_events(sim)
    assert ("published", "♪", "a-01 publishes f1 v2") in found
    assert ("converged", "◉", "converged on f1 v2") in found
    assert [kind for kind, _, _ in found].count("peer distrusted") == 1
    sim, _ = watch(60, agents=200, protocol="rumour", mode="push", timing="rounds", k=1)
    kind, glyph, text = key_events(sim)[-1]
    assert (kind, glyph) == ("rumour died out", "∅") and text.startswith("f1 died out, ")


@pytest.mark.integration
@pytest.mark.parametrize("command", ["crash 50%", "loss 50%"])
def test_the_curve_restarts_when_its_premises_change_and_matches_the_runs(command: str) -> None:
    misses = []
    for seed in range(6):
        sim = launch("gossip", {"agents": 200}, seed, f"at 2.5s {command}", record=True)
        sim.run(until=4.5)
        part = views.spread_view(sim)
        assert part.theory is not None and part.theory.xs[0] == pytest.approx(2.5)
        predicted = next(y for x, y in zip(part.theory.xs, part.theory.ys, strict=True) if x >= 4.5)
        misses.append(len(part.hearings) / part.agents - predicted)
    assert abs(sum(misses) / len(misses)) < 0.05


@pytest.mark.parametrize("size", [(68, 32), (50, 24), (58, 12)])
def test_ring_labels_do_not_touch_other_nodes(size: tuple[int, int]) -> None:
    view = Framer(launch("gossip", {}, 1)).frame(["network"]).network
    assert view is not None
    placing = place(view.layout, view.nodes, *size)
    assert len(placing.names) >= 20
    for agent, (x, y, name) in placing.names.items():
        if y != placing.positions[agent][1]:
            assert {(x - 2, y), (x + len(name) + 1, y)}.isdisjoint(placing.positions.values())


@pytest.mark.parametrize("trust", [True, False])
def test_distrust_is_shown_only_if_agents_act_on_it(trust: bool) -> None:
    sim, framer = watch(30, "at 5s partition a-0[1-8] | *", agents=16, update_interval=6.0, trust=trust)
    [note] = [note for note in sim.trace.notes if note.kind == "first-distrust"]
    avoid = [column.title for column in sim.scenario.columns].index("avoided by")
    assert any("trust" in line.text for line in framer.event_lines()) == trust
    assert (sim.scenario.key_event(sim, note) is not None) == trust
    assert any(row.cells[avoid] for row in framer.agents().rows) == trust


DEMO = Gossip.presets["demo"]


def test_the_first_row_of_the_demo_has_its_theoretical_curve():
    _, framer = watch(4, "", seed=2, **DEMO)
    assert framer.metrics()[0].theory_series[-1] == pytest.approx(1, abs=0.05)


@pytest.mark.integration
def test_the_view_and_the_first_row_stay_on_the_users_update_and_the_metrics_on_the_latest():
    sim, framer = watch(12.3, "at 11.5s rumour a-01 hello", seed=2, **DEMO)
    view = framer.main_view()
    assert view.title == "Propagation of update f2"
    assert {one.agent for one in view.parts[0].hearings} == {one.id for one in sim.agents if "f2" in one.facts}
    assert sim.metrics()["coverage"] == sum(one.facts["f1"].version == 3 for one in sim.agents) / 16
    row, informed = framer.metrics()[0], sum("f2" in one.facts for one in sim.agents) / 16
    assert (row.label, row.value) == ("f2 coverage", format_metric(informed, percent=True))
    assert row.trend[-1] == informed != sim.metrics()["coverage"]
    sim.run(until=17.9)
    assert (framer.main_view().title, len(views.spread_view(sim).hearings)) == ("Propagation of update f2", 16)
    sim.run(until=18.5)
    assert (framer.main_view().title, metric_views(sim)["coverage"].label) == (
        "Propagation of update f1, version 4",
        "coverage",
    )


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "stays"),
    [("loss 100%", True), ("partition a-0[1-4] | *", False), ("crash a-09", False), ("freeze a-09", False)],
)
def test_the_view_leaves_an_update_that_cannot_reach_more_agents(fault, stays):
    _, framer = watch(37, f"at 7s {fault}\nat 7.5s rumour a-01 hello", **DEMO)
    assert (framer.main_view().title == "Propagation of update f2") == stays


@pytest.mark.integration
def test_the_chart_claims_no_success_when_all_agents_are_down():
    sim, framer = watch(7.999, "at 8s crash *", **DEMO)
    before = views.spread_view(sim)
    sim.run(until=20)
    after = views.spread_view(sim)
    assert (len(after.hearings), after.agents) == (len(before.hearings), before.agents) != (16, 16)
    title = "".join(text for text, _ in compose(framer.main_view().parts, 120, 19).lines[1])
    assert "All agents are down" in title


@pytest.mark.integration
def test_a_state_selector_refers_to_the_latest_update_while_the_view_follows_another():
    sim, _ = watch(12.3, "at 11.5s rumour a-01 hello", seed=2, **DEMO)
    informed = {one.id for one in sim.agents if one.facts["f1"].version == 3}
    assert informed != {one.agent for one in views.spread_view(sim).hearings}
    sim.apply("crash state:informed")
    assert {one.id for one in sim.agents if not sim.lifecycle.is_alive(one.id)} == informed


@pytest.mark.parametrize("topology", ["star", "ring", "tree", "hybrid", "mesh"])
def test_the_main_view_draws_the_links_of_a_sparse_topology(topology):
    sim = demo("gossip", topology=topology)
    picture = draw(Framer(sim).main_view().parts[0], 118, 18, Viewport())
    lines = ["".join(text for text, _ in line) for line in picture.lines]
    places = {sim.ids[item.key]: (item.x, item.y) for item in picture.items if item.key in sim.ids}
    assert ("link" in lines[0]) == (topology != "mesh")
    for one, other in sim.topology.edges():
        x, y = [(a + b) // 2 for a, b in zip(places[one], places[other], strict=True)]
        middle = "".join([line[max(0, x - 2) : x + 4] for line in lines[y : y + 2]])
        assert any("⠁" <= glyph <= "⣿" for glyph in middle) == (topology != "mesh")


def test_there_are_no_details_of_an_unknown_agent_or_without_an_update() -> None:
    for key, rumours in (("a-99", 1), ("a-01", 0)):
        sim = started_run("gossip", agents=3, rumours=rumours)
        assert sim.scenario.detail(sim, key) is None


@pytest.mark.parametrize(
    ("healed", "reachable"), [("", None), ("at 3s heal a-08 | *", 4 / 8), ("at 3s heal a-0[1-4] | *", 7 / 8)]
)
def test_the_theory_of_an_update_follows_the_partition_that_remains(healed: str, reachable: float | None) -> None:
    script = f"at 1s partition a-08 | *\nat 2s partition a-0[1-4] | *\nat 4s rumour a-01 hello\n{healed}"
    sim, _ = watch(3.5, script, agents=8, trust=False)
    overlapped = views.spread_view(sim)
    assert (overlapped.cuts, overlapped.theory) == (((1_000_000, -1),), None), "f1 has met both partitions"
    sim.run(until=10)
    curve = views.spread_view(sim).theory
    assert (curve and curve.ys[-1]) == pytest.approx(reachable, abs=0.02)


def test_a_frozen_agent_does_not_spread_a_rumour() -> None:
    sim, _ = watch(1, "at 0s freeze a-01,a-02", agents=3, protocol="rumour")
    assert sim.agents[0].hot and views.update_matrix(sim).cells[0][0] == views.HAS_UPDATE
    assert views.detail(sim, "a-02").lines[0][0] == "has not received update f1: frozen"


def test_shared_reputation_gives_a_warning_with_push_because_it_changes_nothing() -> None:
    alone, shared = [
        watch(15, "at 0s crash a-02", agents=4, mode="push", share_reputation=on)[0] for on in (False, True)
    ]
    assert alone.digest == shared.digest and "has no effect with mode=push" in shared.warnings[0]
