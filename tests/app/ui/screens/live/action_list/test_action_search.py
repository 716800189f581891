"""A search acts on the agents that it names and uses its values, or says that it cannot."""

import random
import re
from itertools import takewhile

import pytest

from app.runs.live.commands.command_forms import LinkForm
from scenarios.registry import find, names
from tests.app.ui.screens.live.support import Screenless, demo_list

RUN, FORM, LINKS, PROMPT = "run_and_draw", "open_command_form", "open_link_dialog", "open_prompt"

PBFT = {
    "freeze 3": (RUN, "freeze 3"),
    "crash r1 r2": (RUN, "crash r1,r2"),
    "freeze r2 and r3": (RUN, "freeze r2,r3"),
    "kill replicas 1 and 2": (RUN, "crash r1,r2"),
    "crash C2": (RUN, "crash c-2"),
    "crash replica r-01": (RUN, "crash r1"),
    "crash the leader": (RUN, "crash r0"),
    "crash a backup": ("run_action", "screen.crash"),
    "kill a client": (RUN, "crash c-1"),
    "loss 30 %": (RUN, "loss 30%"),
    "latency 500ms r0 > r1": (RUN, "latency 500ms r0 > r1"),
    "crash r1 at 10s": (RUN, "at 10s crash r1"),
    "cut the link between r0 and r1": (RUN, "partition r0 | r1"),
    "add two more clients": (RUN, "join 2 client"),
    "r1 r2": (FORM, "crash", "r1,r2", ""),
    "crash a random replica": (FORM, "crash", "1 of replica", ""),
    "slow down the network": (LINKS, LinkForm()),
    "add 2 clients": (RUN, "join 2 client"),
    "kill r1 at 10s": (PROMPT, "at 10s crash r1"),
    "crash r1 for 5s": (FORM, "crash", "r1", "5s"),
    "suspend r1 five seconds": (FORM, "freeze", "r1", "5s"),
    "crash all": (FORM, "crash", "*", ""),
    "crash all replicas except r0": (FORM, "crash", "r1,r2,r3", ""),
    "crash two replicas": (FORM, "crash", "2 of replica", ""),
    "crash client": (RUN, "crash c-1"),
    "crash role:client": (RUN, "crash role:client"),
    "add 500ms delay to one node": (LINKS, LinkForm("latency", "500ms", "r3")),
    "make r2 lie": ("open_byzantine_dialog", None, "r2", ""),
    "cheat": ("open_byzantine_dialog", None, "r3", ""),
    "make slow": (FORM, "slow", "r3", "10x", ""),
    "make r1 3 times slower": (FORM, "slow", "r1", "3x", ""),
    "isolate the primary for 2 s": (FORM, "partition", "r0", "|", "*", "2s"),
    "pay 9 to c1": (FORM, "pay", "c-2", "c-1", "9", None),
    "latency 200": (LINKS, LinkForm("latency", "200")),
    "slow r1 200ms": (LINKS, LinkForm("latency", "200ms", "r1")),
    "drop messages from r0 to r1": (LINKS, LinkForm("loss", "", "r0", "r1", is_both_ways=False)),
    "drop messages": (LINKS, LinkForm("loss")),
    "lose 30% of messages for 10 seconds": (LINKS, LinkForm("loss", "30%", duration="10s")),
    "partition r0 r1 for 5s": ("open_partition_dialog", ["r0", "r1"], "5s"),
    "make r1 and r2 silent for 5s": ("open_byzantine_dialog", "silent", "r1,r2", "5s"),
    "timeout 2s": ("open_parameters_dialog", "timeout", "2s"),
    "csv": ("open_dialog", "csv"),
    "svg": ("open_picture_dialog", "svg"),
    "theory": ("run_action", "screen.pane(4)"),
    "worst": ("run_action", "screen.pane(4)"),
    "r2": ("run_action", "screen.inspect"),
    "crash r4": ("refuse", "No agent matches “r4”; the agents are r0 to r3, c-1 to c-2."),
    "crash r1 and replica 7": ("refuse", "No agent matches “replica 7”; the agents are r0 to r3, c-1 to c-2."),
    "remove r2 for 5s": ("refuse", "“Remove r2” cannot use “for 5s”."),
    "replicas 7": ("open_parameters_dialog", "f", "2"),
    "set replicas 7": ("open_parameters_dialog", "f", "2"),
    "replicas=7": ("open_parameters_dialog", "f", "2"),
    "replicas = 6": ("refuse", "f=1 gives 4 replicas; f=2 gives 7 replicas."),
    "agents=5": ("refuse", "“Change parameters” cannot use “5”."),
    "13 replicas": ("open_parameters_dialog", "f", "4"),
    "crash 4 replicas": (FORM, "crash", "4 of replica", ""),
    "replicas 6": ("refuse", "f=1 gives 4 replicas; f=2 gives 7 replicas."),
    "replicas 1000": ("refuse", "f=132 gives 397 replicas; f=133 gives 400 replicas."),
    "2x faster": ("refuse", "“Faster” cannot use “2x”."),
}
OTHERS = [
    ("scaling", "crash w2", (RUN, "crash w-2")),
    ("scaling", "crash 30% of the workers", (FORM, "crash", "30% of worker", "")),
    ("scaling", "traffic burst of 5x for 10s", (FORM, "spike", "5x", "for", "10s", None)),
    ("scaling", "kill a worker", (FORM, "kill", "1", None)),
    ("scaling", "40 agents", ("open_parameters_dialog", "workers", "40")),
    *[
        ("gossip", wish, ("open_parameters_dialog", "agents", "9"))
        for wish in ("set agents 9", "agents 9", "change the agents to 9", "Set agents: 9", "set nodes 9")
    ],
    *[
        ("pow", wish, ("open_parameters_dialog", "miners", "5"))
        for wish in ("5 miners", "five miners", "run with 5 miners")
    ],
    ("auction", "set tasks 9", ("open_parameters_dialog", "tasks", "9")),
    ("gossip", "crash 9 agents", (FORM, "crash", "9", "")),
    ("pow", "give miner 3 60% hashpower", (FORM, "hashpower", "miner-3", "60%", None)),
    ("pow", "51% attack", (FORM, "hashpower", "miner-1", "51%", None)),
]


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("wish", PBFT)
def test_the_first_entry_does_what_the_search_asks(wish):
    demo, dialog = demo_list("pbft", "r3")
    first = dialog.find(wish)[0]
    assert (demo.effect_of(first), first.ignores) == (PBFT[wish], ())


@pytest.mark.integration
@pytest.mark.parametrize(("scenario", "wish", "effect"), OTHERS)
def test_a_search_uses_the_names_and_commands_of_each_scenario(scenario, wish, effect):
    demo, dialog = demo_list(scenario)
    assert demo.effect_of(dialog.find(wish)[0]) == effect


@pytest.mark.parametrize(
    ("wish", "word"),
    [
        ("undo crash r0", "undo"),
        ("do not crash r1", "not"),
        ("crash r1 for twenty five seconds", "twenty"),
        ("crash r1 and r2 and restart them after 60s", "restart"),
        ("play a hundred times as fast", "hundred"),
        ("add 500 ms delay to one bidder", "bidder"),
    ],
)
def test_the_first_entry_reports_a_word_that_it_cannot_use(wish, word):
    assert word in demo_list("pbft", "r3")[1].find(wish)[0].ignores


@pytest.mark.integration(everywhere=True)
def test_a_search_without_a_behaviour_chooses_none_for_another_agent_either():
    demo, dialog = demo_list("auction", "s-1")
    assert demo.effect_of(dialog.find("byzantine")[0])[:2] == ("open_byzantine_dialog", None)


def test_a_parameter_is_offered_only_for_a_value_of_its_type():
    _, dialog = demo_list("pbft", "r3")
    titles = [entry.title for wish in ("100x", "30%", "f 2s") for entry in dialog.find(wish)]
    assert "Set loss: 30%" in titles
    assert not [title for title in titles if title.startswith(("Set f:", "Set seed")) or title.endswith(": 100x")]


def test_a_typed_command_repeats_no_entry_and_an_unmatched_word_is_reported():
    _, dialog = demo_list("pbft", "r3")
    assert [entry.title for entry in dialog.find("crash r1") if entry.command] == ["Crash r1"]
    assert dialog.find("crash role:replica")[0].help == "Run this command on 4 agents"
    assert dialog.find("crash bob")[0].ignores == ("bob",) and not dialog.find("crash it now")[0].ignores


@pytest.mark.integration
def test_a_usual_term_finds_a_parameter_only_in_the_scenario_whose_help_has_it():
    assert demo_list("auction")[1].find("sealed bid")[0].title.endswith(" rule")
    assert demo_list("auction")[1].find("vickrey")[0].title.endswith(" rule")
    assert not demo_list("voting")[1].find("sealed bid")


VERBS = [
    *("crash", "kill", "freeze", "suspend", "pause", "stop", "slow", "skew", "remove", "leave", "isolate"),
    *("partition", "restart", "thaw", "loss", "lose", "delay", "latency", "byzantine", "make slow", "reset", "heal"),
]
AMOUNTS = ["", "", "", "2", "3", "30%", "7x", "250ms", "for 4s", "at 90s", "30% for 4s", "7x for 4s"]
ACTS_ON_SELECTION = ("screen.crash", "screen.byzantine", "screen.inspect")


def spellings_of(name):
    stem, number = re.fullmatch(r"(\D+?)-?(\d+)", name).groups()
    return [name, name.upper(), f"{stem}{int(number)}", f"{stem}-0{number}", f"{stem} {int(number)}"]


@pytest.mark.integration
@pytest.mark.parametrize("scenario", ["pbft", "scaling", "gossip"])
def test_no_first_entry_acts_on_other_agents_or_drops_a_value(scenario):
    demo, dialog = demo_list(scenario)
    names = [name for name in demo.sim.names if name[-1].isdecimal()]
    choose, kinds = random.Random(scenario), set()
    for _ in range(120):
        named = choose.sample(names, choose.choice([0, 1, 1, 2, 3]))
        missing = choose.choice([[], [], [], [], [f"{names[0].rstrip('0123456789')}99"], ["zz7"]])
        words = [choose.choice(spellings_of(name)) for name in named] + missing
        amount = choose.choice(AMOUNTS)
        wish = " ".join(filter(None, [choose.choice(VERBS), choose.choice([" ", ", ", " and "]).join(words), amount]))
        if not (words or amount) or not (found := dialog.find(wish)):
            continue
        kind, *arguments = demo.effect_of(found[0])
        kinds.add(kind)
        if kind == "refuse":
            continue
        assert not missing, wish
        if kind == "run_action":
            assert arguments[0] in ACTS_ON_SELECTION, wish
            arguments = [demo.selected]
        used = set(re.findall(r"[\w%-]+", repr(arguments)))
        if named:
            assert used & set(demo.sim.names) == set(named), wish
        if kind == "open_partition_dialog" and not named:  # a count ticks that many agents
            used |= {str(len(arguments[0])), "30%"} if arguments[0] else set()
        assert used >= set(amount.split()) - {"for", "at"}, wish
    assert kinds >= {RUN, FORM, LINKS, PROMPT, "refuse"}


@pytest.mark.parametrize(("wish", "count"), [("crash 3 workers for 20s", 3), ("freeze 50% of the workers", 2)])
def test_a_count_or_share_draws_only_live_agents(wish, count):
    demo = Screenless("scaling", workers=8)
    demo.commands.run("crash w-1,w-2,w-3,w-4")
    first = demo.open_list().find(wish)[0]
    kind, verb, who, _ = demo.effect_of(first)
    assert (kind, verb, first.ignores) == (FORM, wish.split()[0], ())
    assert [demo.sim.lifecycle.is_up(demo.sim.ids[name]) for name in who.split(",")] == [True] * count


@pytest.mark.parametrize(
    ("text", "first"),
    [("What if?", "Vary"), ("what happens if I crash a-02?", "Crash a-02"), ("what if agents=5", "Set agents: 5")],
)
def test_a_what_if_question_finds_its_change_and_the_comparison(text, first):
    found = demo_list("gossip")[1].find(text)
    assert (found[0].title, found[0].ignores, found[-1].title) == (first, (), "Vary")


@pytest.mark.integration
@pytest.mark.parametrize("scenario", names())
def test_the_title_of_each_entry_finds_it_first(scenario):
    _, dialog = demo_list(scenario)
    shared = set() if scenario == "gossip" else {(one.title, one.help) for one in demo_list("gossip")[1].entries}
    firsts = {one.title: dialog.find(one.title)[0] for one in dialog.entries if (one.title, one.help) not in shared}
    firsts.pop("Why", None)  # as a question, that word is about the status line
    # A title that is also a command, as “Freeze r0” is, finds that command.
    assert [title for title, first in firsts.items() if first.ignores or first.title.lower() != title.lower()] == []


@pytest.mark.integration
@pytest.mark.parametrize("scenario", names())
def test_the_title_of_a_tutorial_finds_it_before_any_entry_that_drops_a_word(scenario):
    _, dialog = demo_list(scenario)
    for tutorial in [one for one in find(scenario).experiments if one.steps]:
        usable = takewhile(lambda entry: not entry.ignores, dialog.find(tutorial.title))
        assert f"Tutorial: {tutorial.title}" in [entry.title for entry in usable]


@pytest.mark.parametrize("wish", ["crash the primary", "what if the primary crashes?"])
def test_a_fault_comes_before_the_tutorial_about_it(wish):
    assert demo_list("pbft", "r3")[1].find(wish)[0].title == "Crash r0"


def test_a_repair_comes_before_its_key_if_that_has_no_effect():
    demo = Screenless("pbft", "r1")
    demo.commands.run("crash r2,r3")
    assert demo.open_list(unavailable={"restart"}).find("restart")[0].title == "Restart 2 agents"


@pytest.mark.integration
@pytest.mark.parametrize(
    ("scenario", "wish", "effect"),
    [
        ("scaling", "crash coord", ("run_action", "screen.crash")),
        ("scaling", "freeze coord for 5s", (FORM, "freeze", "coordinator", "5s")),
        ("scaling", "coord", ("run_action", "screen.inspect")),
        ("scaling", "crash 3 work", (FORM, "crash", "3 of worker", "")),
        ("pbft", "freeze lead", (RUN, "freeze r0")),
        ("pow", "slow min 3", (FORM, "slow", "miner-3", "10x", "")),
        ("auction", "freeze 03", (RUN, "freeze c-03")),
        ("pbft", "same fault with a longer timeout", ("run_action", "screen.vary")),
        ("pbft", "raft", ("open_demo", "raft")),
        ("pbft", "Proof of work", ("open_demo", "pow")),
        ("pbft", "proof", ("open_demo", "pow")),
        ("raft", "bitcoin", ("open_demo", "pow")),
        ("pbft", "open gossip", ("open_demo", "gossip")),
        ("pbft", "switch to the auction demo", ("open_demo", "auction")),
    ],
)
def test_a_part_of_a_name_or_another_scenario_is_found_first(scenario, wish, effect):
    demo, dialog = demo_list(scenario)
    first = dialog.find(wish)[0]
    assert (demo.effect_of(first), first.ignores, first.is_candidate) == (effect, (), False)


@pytest.mark.parametrize(
    ("followed", "wish", "title"),
    [
        (None, "follow another client", "Follow c-1"),
        ("c-1", "follow another client", "Follow c-2"),
        ("c-2", "follow a different client", "Follow c-1"),
        (None, "follow c-2", "Follow c-2"),
    ],
)
def test_the_list_follows_the_named_client_or_else_the_next(followed, wish, title):
    demo = Screenless("pbft")
    demo.sim.fault_log.normal_case.select(followed and demo.sim.names.index(followed))
    first = demo.open_list().find(wish)[0]
    assert (first.title, first.ignores) == (title, ())


def test_a_part_of_several_names_lists_each_as_a_candidate():
    demo, dialog = demo_list("pbft", "r3")
    found = dialog.find("freeze cli")
    assert [demo.effect_of(entry) for entry in found] == [(RUN, "freeze c-1"), (RUN, "freeze c-2")]
    assert all(entry.is_candidate for entry in (*found, dialog.find("open sc")[0]))


@pytest.mark.integration
def test_a_missing_agent_is_replaced_by_neither_a_longer_name_nor_a_tutorial():
    demo = Screenless("scaling", workers=10, max_workers=12)
    demo.commands.run("leave w-1")
    dialog = demo.open_list()
    assert demo.effect_of(dialog.find("crash w-1")[0])[0] == "refuse"
    assert dialog.find("crash lead")[0].ignores == ("lead",)
