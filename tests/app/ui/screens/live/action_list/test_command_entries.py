"""Which commands the list of actions offers in each state of a run."""

import pytest

from engine.base.commands import vocabulary as c
from tests.app.ui.screens.live.support import Screenless


def demo_after(*commands, scenario="pbft", selected="r1", **options):
    demo = Screenless(scenario, selected, **options)
    demo.play_to(0.05)
    for command in commands:
        demo.commands.run(command)
    return demo, demo.open_list()


def titles(dialog, group):
    return [entry.title for entry in dialog.entries if entry.group == group]


def repairs(dialog):
    return [(entry.title, entry.action and entry.action.key) for entry in dialog.entries if entry.group == "Repairs"]


def test_the_faults_follow_the_health_of_the_selected_agent():
    others = ["Make r1 slow", "Skew the clock of r1", "Make r1 Byzantine", "Remove r1", "Inspect r1"]
    assert titles(demo_after()[1], "Selected agent: r1") == ["Crash r1", "Freeze r1", *others]
    assert titles(demo_after("crash r1")[1], "Selected agent: r1") == others[-2:]
    demo, dialog = demo_after("freeze r0,r1")
    assert titles(dialog, "Selected agent: r1") == ["Crash r1", *others]
    assert demo.effect_of(dialog.find("freeze")[0]) == ("open_command_form", "freeze", "r2", "")
    assert demo.effect_of(dialog.find("freeze r1")[0]) == ("open_command_form", "freeze", "r1", "")


@pytest.mark.integration(everywhere=True)
def test_a_repair_shows_a_key_only_if_that_key_gives_the_same_command():
    assert repairs(demo_after("crash r2", "partition r0 | *")[1]) == [("Restart r2", "r"), ("Heal", "h")]
    assert repairs(demo_after("crash r1,r2")[1]) == [("Restart r1", "r"), ("Restart 2 agents", None)]
    assert repairs(demo_after("crash r2,r3", "loss 5%")[1]) == [("Restart 2 agents", None), ("Restore the links", None)]
    assert demo_after("crash r1,r2")[1].find("revive r2")[0].action is None


@pytest.mark.parametrize("healed", [0, 1])
@pytest.mark.parametrize(
    ("scenario", "selected", "sides"),
    [
        ("pbft", "r1", ["primary | *", "r2 > r3"]),
        ("gossip", "a-01", ["30% | *", "a-01 | a-02 | a-03"]),
        ("finality", "node-1", ["node-1 | *", "node-1,node-2 | node-3,node-4"]),
        ("delegation", "w-1", ["w-1,lead-1 | *", "2 | *"]),
    ],
)
def test_each_partition_has_its_own_repair(scenario, selected, sides, healed):
    demo, dialog = demo_after(*[f"partition {one}" for one in sides], scenario=scenario, selected=selected)
    of_all, *of_each = [entry for entry in dialog.entries if entry.group == "Repairs"]
    assert (of_all.title, of_all.action.key) == ("Heal 2 partitions", "h")
    assert dialog.find("heal")[0].command == "heal" and [entry.action for entry in of_each] == [None, None]
    remaining = [[sim.network.cuts[1 - healed]] for sim in demo.run.sims]
    demo.commands.run(of_each[healed].command)
    assert [list(sim.network.cuts) for sim in demo.run.sims] == remaining


def test_a_search_repairs_only_the_link_fault_that_it_names():
    demo, dialog = demo_after("loss 30%", "latency 2s")
    assert demo.effect_of(dialog.find("remove loss")[0]) == ("run_and_draw", "loss 0%")
    assert demo.effect_of(dialog.find("fix the latency")[0]) == ("run_and_draw", "latency default")
    assert (
        dialog.find("fix the links")[0].title == dialog.find("remove loss and latency")[0].title == "Restore the links"
    )
    assert dialog.find("loss")[0].title == "Loss on all links"


@pytest.mark.integration(everywhere=True)
def test_a_state_after_a_name_adds_no_other_agent():
    demo, dialog = demo_after(scenario="pow", selected="miner-1")
    assert dialog.find("stop miner-2 mining")[0].ignores
    assert dialog.find("crash miner-2 when it is mining")[0].title == "Crash miner-2"
    assert demo.effect_of(dialog.find("crash miner-2 and a miner")[0]) == ("run_and_draw", "crash miner-2,miner-1")


@pytest.mark.integration(everywhere=True)
def test_a_repair_is_limited_to_the_agents_that_the_search_names():
    demo, dialog = demo_after("crash r0,r2,r3", "partition r1 | *")
    assert demo.effect_of(dialog.find("revive r2 and r3")[0]) == ("run_and_draw", "restart r2,r3")
    assert demo.effect_of(dialog.find("restart all")[0]) == ("run_and_draw", "restart r0,r2,r3")
    assert dialog.find("restart r1")[0].help == "Not possible: it is not down"
    assert dialog.find("restart bob")[0].ignores == ("bob",) and not dialog.find("heal the partition")[0].ignores
    assert demo.effect_of(dialog.find("reconnect r1")[0]) == ("run_and_draw", "heal r1 | *")
    assert dialog.find("heal r1 | r2")[0].help == "Not possible: no partition has these sides"
    assert dialog.find("partition r2")[0].title == "Partition the network"


def test_a_byzantine_mode_is_offered_for_an_agent_that_has_it_unless_the_search_names_another():
    demo, dialog = demo_after("crash c-1")
    assert demo.effect_of(dialog.find("two-faced")[0]) == ("open_byzantine_dialog", "two-faced", "c-2", "")
    assert demo.effect_of(dialog.find("equivocator")[0]) == ("open_byzantine_dialog", "equivocator", "r1", "")
    assert not [entry for entry in dialog.find("r2 two-faced") if "two-faced" in entry.title]


def test_the_last_agent_can_be_neither_removed_nor_partitioned():
    _, dialog = demo_after("leave r0,r2,r3,client")
    assert not [entry for entry in dialog.entries if entry.title.startswith(("Remove", "Isolate", "Partition the"))]


def test_a_command_that_real_programs_cannot_be_given_is_not_offered():
    _, dialog = demo_after("crash r2", accepts=lambda command: not isinstance(command, c.Freeze | c.Restart))
    assert not repairs(dialog) and not dialog.find("freeze r3")
    assert "Make r1 slow" in titles(dialog, "Selected agent: r1")


@pytest.mark.integration(everywhere=True)
def test_a_scenario_command_is_listed_only_while_the_run_accepts_it():
    demo, dialog = demo_after(scenario="pow", selected="miner-3")
    assert "Release" not in titles(dialog, "Proof of work") and "is not eclipsed" in dialog.find("release")[0].help
    assert demo.effect_of(dialog.find("hashpower")[0])[2] == "miner-3"
    demo.commands.run("eclipse miner-4 miner-2")
    dialog = demo.open_list()
    assert "Release" in titles(dialog, "Proof of work")
    assert demo.effect_of(dialog.find("release")[0]) == ("open_command_form", "release", "miner-4", None)


def test_a_scheduled_fault_starts_in_the_future():
    demo, dialog = demo_after()
    _, text = demo.effect_of(dialog.find("schedule")[0])
    demo.commands.run(text)
    [pending] = demo.sim.pending
    assert pending.at > demo.sim.now and str(pending.command) == "crash r1"


@pytest.mark.integration(everywhere=True)
def test_a_search_for_one_of_something_sets_the_count_to_one():
    demo, dialog = demo_after(scenario="scaling", selected="w-1")
    counts = {"kill a worker": "1", "kill one worker": "1", "kill": "2", "submit a task": "1", "submit a few": "5"}
    assert {text: demo.effect_of(dialog.find(text)[0])[2] for text in counts} == counts


def test_a_title_names_a_number_of_agents_in_words():
    _, dialog = demo_after(scenario="scaling", selected="w-1")
    assert dialog.find("freeze 2 workers")[0].title == "Freeze 2 worker agents"
    assert dialog.find("freeze 50% of the workers")[0].title == "Freeze 50% of the worker agents"


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("wish", ["fix everything", "repair all", "heal everything", "fix all faults"])
def test_everything_means_all_faults_or_is_refused(wish):
    demo = Screenless("scaling")
    for command in ("crash w-1", "partition w-2 | *", "loss 5%"):
        demo.commands.run(command)
    first = demo.open_list().find(wish)[0]
    assert (demo.effect_of(first), first.ignores) == (("run_and_draw", "restart w-1", "heal", "loss 0%"), ())
    demo.commands.run("spike 3x for 9s")
    kind, reason = demo.effect_of(demo.open_list().find(wish)[0])
    assert kind == "refuse" and "spike" in reason


@pytest.mark.integration
def test_isolate_cuts_an_agent_off_on_each_side_and_a_search_heals_it():
    demo, dialog = demo_after(scenario="delegation", selected="w-2")
    demo.commands.run(dialog.find("isolate")[0].command)
    central, hierarchy = demo.run.sims
    for sim in central, hierarchy:
        sim.run(until=10)
    assert central.agent(central.ids["scheduler"]).workers[central.ids["w-2"]].state == "dead"
    assert [agent.name for agent in hierarchy.alive() if hierarchy.ids["w-2"] in agent.team] == ["w-2"]
    demo.commands.run(demo.open_list().find("reconnect w-2")[0].command)
    assert not central.network.cuts and not hierarchy.network.cuts
