"""The voting scenario: decisions, quorums, faults, tutorials and views."""

from pathlib import Path
from typing import Any

import pytest

from app.runs.live.tutorials.headless import play_headless
from engine.base.errors import CommandError, ParameterError
from engine.declarations.misbehaviour import Misbehaviour
from engine.runtime.execution.conditions import read_condition
from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.voting.scenario import Voting
from tests.scenarios.voting.support import run_election
from tests.support.invariants import violated
from widgets.kit.text import line_cells
from widgets.main_view.layout import compose

TUTORIALS = {experiment.name: experiment for experiment in Voting.experiments}
CITIES = "# ALTERNATIVE NAME 1: Bern\n# ALTERNATIVE NAME 2: Basel {BS}\n# ALTERNATIVE NAME 3: 東京\n"


def metric_values(sim: Simulation, names: str) -> list[Any]:
    assert not violated(sim)
    return [sim.metrics()[name] for name in names.split()]


def rendered(sim: Simulation, width: int, height: int) -> str:
    lines = compose(Framer(sim).main_view().zoomed_parts, width, height).lines
    assert all(line_cells(line) <= width for line in lines)
    return " ".join(" ".join("".join(text for text, _ in line) for line in lines).split())


@pytest.mark.parametrize(
    ("profile", "weights", "passes"),
    [
        ("yes:3", "", "simple absolute two-thirds unanimous weighted"),
        ("yes:4; no:2", "", "simple absolute two-thirds weighted"),
        ("yes:3; no:2", "", "simple absolute weighted"),
        ("yes:2; abstain:2", "", "simple two-thirds"),
        ("yes:2; no:2", "", ""),
        ("yes; no:2", "3,1,1", "weighted"),
    ],
)
def test_each_majority_has_its_threshold(profile: str, weights: str, passes: str) -> None:
    for rule in ("simple", "absolute", "two-thirds", "unanimous", "weighted"):
        sim = run_election(profile=profile, weights=weights, rule=rule)
        assert metric_values(sim, "winner") == ["yes" if rule in passes else "no"], rule


@pytest.mark.parametrize(("quorum", "reached"), [(7, True), (8, False), (0.28, True), (0.29, False), (1, False)])
def test_a_quorum_is_a_number_or_a_share(quorum: float, reached: bool) -> None:
    sim = run_election("at 0s crash v-1", profile="A>B:8", weights="18", quorum=quorum)
    assert metric_values(sim, "turnout quorum_reached winner") == [0.28, reached, "A" if reached else None]


def test_weights_set_the_number_of_voters_and_each_voter_costs_three_messages() -> None:
    assert metric_values(run_election(weights="3,1,1"), "messages") == [9]
    assert metric_values(run_election(weights="3,1,1", voters=5), "messages") == [15]


def test_lost_ballots_and_results_are_resent() -> None:
    assert metric_values(
        run_election("at 1s loss 100%\nat 5.5s loss 0%\nat 6.001s loss 100% chair > v-1\nat 20s loss 0%"), "turnout"
    ) == [1]


@pytest.mark.parametrize(("restart_time", "winner"), [(8, "A"), (11, None)])
def test_a_restarted_chair_decides_only_before_the_deadline(restart_time: int, winner: str | None) -> None:
    sim = run_election(f"at 4s crash chair\nat {restart_time}s restart chair", profile="A>B:30")
    assert metric_values(sim, "quorum_reached winner") == [True, winner]


def test_a_crashed_chair_violates_all_informed() -> None:
    assert violated(run_election("at 1s crash chair")) == ["all-informed"]


def test_a_newcomer_votes_from_the_next_poll_on() -> None:
    assert "3 of 3 votes" in rendered(run_election("at 1s join", voters=3), 80, 12)
    assert "4 of 4 votes" in rendered(run_election("at 1s join\nat 7s propose", voters=3), 80, 12)


def test_turnout_is_zero_if_all_voters_delegate() -> None:
    sim = run_election(delegation=1)
    assert metric_values(sim, "turnout winner") == [0, None]
    assert any(note.kind == "cycle" for note in sim.trace.notes)


@pytest.mark.parametrize(
    ("mode", "turnout", "winner", "reasons"),
    [
        ("twice", 1, "A", {"the voter has already voted"}),
        ("late", 0.6, "B", {"it arrived after the deadline"}),
        ("abstains", 1, "B", set()),
        ("more:ballot.poll", 0.6, "B", {"it is for another poll"}),
    ],
)
def test_the_chair_handles_the_ballots_of_faulty_voters(
    mode: str, turnout: float, winner: str, reasons: set[str]
) -> None:
    sim = run_election(f"at 80ms byzantine v-1,v-2 {mode}", profile="A>B:3; B>A:2")
    assert metric_values(sim, "turnout winner") == [turnout, winner]
    assert {note.data["why"] for note in sim.trace.notes if note.kind == "rejected"} == reasons


@pytest.mark.parametrize("mode", Voting.misbehaviours, ids=lambda mode: mode.name)
def test_a_misbehaviour_violates_exactly_its_declared_invariants(mode: Misbehaviour) -> None:
    faults = ("", "at 0s crash 70%\nat 0s restart chair", "at 4s freeze chair\nat 12s thaw chair")
    violations = [set(violated(run_election(f"at 0s byzantine * {mode.name}\n{fault}"))) for fault in faults]
    assert set().union(*violations) == set(mode.breaks or ())


@pytest.mark.parametrize("lie", ["empty:proposal.candidates", "more:proposal.poll", "swap:result.winner"])
def test_voters_survive_a_chair_that_lies(lie: str) -> None:
    sim = run_election(f"at 0s byzantine chair {lie}", strategic=0.5)
    assert ("right-winner" in violated(sim)) == ("winner" in lie)


@pytest.mark.parametrize(("rule", "expected"), [("borda", ["B", "A", True]), ("irv", ["A", "A", False])])
def test_burying_pays_under_borda_and_not_in_a_runoff(rule: str, expected: list[object]) -> None:
    sim = run_election(profile="A>B>C:3; B>A>C", weights="1,1,1,2", rule=rule, strategic=1)
    assert metric_values(sim, "winner sincere_winner manipulable") == expected


@pytest.mark.integration
@pytest.mark.parametrize(
    ("tutorial", "answers", "explanation"),
    [
        ("quorum", [2, 0], "2 of 3 required votes"),
        ("rules", [0, 2], "M has the most"),
        ("paradox", [1], "A wins only"),
        ("strategy", [1, 0], "buried A below C, and B wins"),
        ("clones", [1], "A wins again"),
        ("liquid", [0], "casts three votes, and “no” wins"),
    ],
)
def test_tutorials_have_the_expected_answers_and_explanations(
    tutorial: str, answers: list[int], explanation: str
) -> None:
    results = play_headless(Voting, TUTORIALS[tutorial], 7).results.values()
    assert [result.correct_answer for result in results if result.true_answers] == answers
    assert explanation in " ".join(result.explanation for result in results)


def test_conditions_ask_for_a_winner_by_name() -> None:
    sim = run_election(**TUTORIALS["paradox"].params)
    assert read_condition("winner = A and winner != B and condorcet_winner = none", sim).holds(sim)
    with pytest.raises(CommandError, match="winner is a name"):
        read_condition("winner > 3", sim)


def test_a_preflib_file_defines_the_electorate(tmp_path: Path) -> None:
    file = tmp_path / "cities.toc"
    file.write_text(f"{CITIES}4: 1, {{2, 3}}\n3: 2,3,1\n2: 3,2\n", encoding="utf-8")
    sim = run_election(culture="file", profile=str(file))
    assert metric_values(sim, "winner condorcet_winner messages") == ["Bern", "Basel {BS}", 27]
    assert "plurality Bern wins" in rendered(sim, 160, 20)


@pytest.mark.parametrize("line", ["1: 1,1", "1: 4", "1,2", "1: {1,2", "1: 1 2", "x: 1"])
def test_an_invalid_line_is_reported_with_its_number(tmp_path: Path, line: str) -> None:
    file = tmp_path / "cities.soc"
    file.write_text(CITIES + line, encoding="utf-8")
    with pytest.raises(ParameterError, match="line 4"):
        run_election(profile=str(file))


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"profile": "A>A"}, "each candidate once"),
        ({"profile": "A>B:x"}, "no number of voters"),
        ({"profile": "A>B:999999999"}, "1 to 250,000"),
        ({"profile": "A:3"}, "2 to 100 candidates"),
        ({"profile": "missing.soc"}, "cannot be read"),
        ({"culture": "file", "profile": "."}, "is a folder"),
        ({"culture": "file"}, "needs a file"),
        ({"rule": "kemeny", "candidates": 9}, "2 to 8 candidates"),
        ({"weights": "3,-1"}, "as in 3,1,1"),
        ({"weights": "1,1,1", "voters": 2}, "3 weights for 2"),
        ({"weights": "0,0"}, "cannot be reached"),
        ({"quorum": 26}, "cannot be reached"),
    ],
)
def test_an_invalid_election_is_rejected(params: dict[str, Any], text: str) -> None:
    with pytest.raises(ParameterError, match=text):
        run_election(**params)


@pytest.mark.parametrize("command", ["clone Z", "prefer v-1 Z", "prefer v-1 >", "delegate v-1 chair", "propose kemeny"])
def test_an_invalid_command_is_refused(command: str) -> None:
    with pytest.raises(CommandError):
        launch("voting", {"candidates": 9}, 1).apply(command)


def test_the_main_view_has_each_rules_winner_and_the_matrix() -> None:
    sim = run_election(**TUTORIALS["rules"].params, rule="approval")
    for text in ("plurality M wins", "borda N wins", "irv K wins", "N 68✓ 68✓ 58✓ ·", "N is the Condorcet winner"):
        assert text in rendered(sim, 80, 10)
    assert "▸ approval N wins" in rendered(sim, 40, 4)
    assert metric_values(sim, "rules_agree") == [5]


def test_the_tie_break_ignores_case() -> None:
    sim = launch(Voting, {"profile": "de Gaulle>Mitterrand; Mitterrand>de Gaulle"}, 0)
    sim.finish()
    assert sim.metrics()["winner"] == "de Gaulle"


def test_the_main_view_shows_the_state_of_the_poll_and_accounts_for_all_voters() -> None:
    sim = run_election("at 3.5s crash chair")
    assert "Poll 1: overdue" in rendered(sim, 120, 24)
    assert "tie" not in rendered(sim, 120, 24), "the only tie is in the first round of the run-off"
    assert Framer(sim).headline().texts[-1] == "No chair"
    rigged = rendered(run_election("at 0s byzantine chair rigs"), 82, 18)
    assert "“A” declared" in rigged and "── D 11 ──" in rigged and "A 11 B 7" in rigged and "23 more" in rigged
    assert "32 of 41" in rendered(run_election(voters=40), 120, 24)
