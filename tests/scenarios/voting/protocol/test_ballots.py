"""Ballots from PrefLib files and from the inline notation, and ties between them."""

import pytest

from engine.base.errors import ParameterError
from engine.base.streams import Stream
from engine.views.framing import Framer
from scenarios.voting.protocol.ballots import parse_ballots
from scenarios.voting.protocol.preflib import read_preflib
from tests.scenarios.voting.support import run_election

NAMES = "# ALTERNATIVE NAME 1: Tea\n# ALTERNATIVE NAME 2: Cocoa, hot\n# ALTERNATIVE NAME 3: Milk\n"
OLD_NAMES = "3\n1,Tea \n2,Cocoa, hot \n3,Milk \n"
VOTES = (((("Tea",), ("Cocoa, hot", "Milk")), 3), ((("Milk",),), 2))


@pytest.mark.parametrize(
    "text",
    [
        f"{NAMES}3: 1,{{2,3}}\n2: 3\n",
        f"{NAMES.lower().replace('tea', 'Tea').replace('coc', 'Coc').replace('milk', 'Milk')}3:1,{{3,2}}\n2:03\n",
        f"# NUMBER VOTERS: 5\n{NAMES}\n 3 : 1 , {{ 2 , 3 }},, # note\n2: 3,{{}}\n",
        f"{OLD_NAMES}5,5,2\n3,1,{{2,3}}\n2,3\n",
    ],
)
def test_both_formats_give_the_same_ballots(write, text):
    assert read_preflib(write("a.toi", text)) == (("Tea", "Cocoa, hot", "Milk"), VOTES, ())


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (f"{OLD_NAMES}5,5,2\n3,1,2,3\n", "declares 5 voters, but its ballots add up to 3"),
        (f"# NUMBER VOTERS: 1,000\n{NAMES}3: 1\n", "declares 1,000 voters"),
        ("3\n1,Tea\n", "old format, this line announces 3 alternatives"),
        (f"{OLD_NAMES}3,1,2,3\n", "line 5: PrefLib's old format needs the numbers of voters"),
        (f"{NAMES}# ALTERNATIVE NAME 3: Juice\n1: 1\n", "line 4 declares ALTERNATIVE NAME 3 again"),
        ("1: " + ",".join(map(str, range(101))), "too many alternatives: the limit is 100"),
    ],
)
def test_a_damaged_file_is_refused(write, text, message):
    with pytest.raises(ParameterError, match=message):
        read_preflib(write("a.soc", text))


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        (f"{NAMES}3: 1,2,3\n2: 3,1", "line 5: the last order ranks only 2 of 3"),
        (f"# NUMBER ALTERNATIVES: 4\n{NAMES}3: 1,2,3\n", "declares 4 alternatives, but names 3"),
    ],
)
def test_signs_of_damage_give_a_warning(write, text, warning):
    assert warning in " ".join(run_election(profile=write("a.soc", text)).warnings)


@pytest.mark.parametrize("text", ["A>B x2; B>A", "A>B 2x", "2x A>B", "A>B 2; B>A 3", "2 A>B; 3 B>A", "A>Bx2; B>Ax3"])
def test_a_count_without_a_colon_is_refused(text):
    with pytest.raises(ParameterError, match="write A>B:2 for 2 voters"):
        parse_ballots(text)


@pytest.mark.parametrize("text", ["Plan 9>Plan 2; Plan 2>Plan 9", "Pixel>Pixel 8", "c1>c2\nc2>c1", "A>B x2:1", "1>2>3"])
def test_names_may_contain_numbers(text):
    ballots = parse_ballots(text)
    assert {count for _, count in ballots.votes} == {1}
    assert not ballots.warnings


@pytest.mark.parametrize(
    ("params", "warning"),
    [
        ({"profile": "A>B; a>B"}, "both 'A' and 'a'"),
        ({"profile": "Tea 3; Milk 2"}, "read as part of a candidate's name"),
        ({"profile": "Yes:3; No:2", "rule": "two-thirds"}, "write yes and no in lower case"),
    ],
)
def test_a_probable_mistake_gives_a_warning(params, warning):
    assert warning in " ".join(run_election(**params).warnings)


@pytest.mark.parametrize(
    ("profile", "rule", "ending"),
    [
        ("A>B>C; B>C>A; C>A>B", "schulze", "“A” wins by schulze after a tie, broken alphabetically"),
        ("yes:2; no:2", "simple", "“no” wins by the rule simple after a tie, which keeps the status quo"),
        ("A:3; B>C:2; C>B:2", "irv", "“B” wins by irv after a tie in an earlier round, broken alphabetically"),
    ],
)
def test_a_tie_is_reported_in_the_outcome_the_events_and_the_metrics(profile, rule, ending):
    sim = run_election(profile=profile, rule=rule)
    assert sim.over == ending
    assert Framer(sim).headline().texts[0] == f"Done: {ending}"
    assert sim.metrics()["tied"] is True
    assert [note.data.tied for note in sim.trace.notes if note.kind == "decided"] == [True]


def test_a_tie_that_cannot_affect_a_runoff_is_not_reported():
    assert run_election(profile="A>D>E:4; B:3; C>A:2", rule="irv").metrics()["tied"] is False


def test_a_tie_under_another_rule_is_not_reported_as_agreement():
    assert run_election(profile="A>B>C:3; B>A>C:2").over == "“A” wins by plurality; tie under approval"


@pytest.mark.integration
def test_an_election_may_exceed_the_ranges_of_generated_ones(write):
    rng = Stream(1, "ballots")
    names = "".join(f"# ALTERNATIVE NAME {number}: Candidate {number}\n" for number in range(1, 61))
    orders = "".join(f"50: {','.join(map(str, rng.sample(range(1, 61), 5)))}\n" for _ in range(100))
    sim = run_election(profile=write("city.soi", f"{names}5100: 60,1\n{orders}"), rule="irv")
    assert (len(sim.agents), sim.metrics()["winner"]) == (10_101, "Candidate 60")
    assert len(set(Framer(sim).main_view().parts[0].marks)) == 60
