"""Random trials take their times from the protocol, reach the whole run, and try simple faults first."""

from itertools import islice

import pytest
from msgspec.structs import replace

import swarmscope
from app.entry.commandline.cli import main
from engine.base.duration import MILLISECOND, NEVER, SECOND
from engine.base.streams import Stream
from engine.declarations.decorators import Role, safety
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.strategies import TrialPlan, run_plan
from engine.tools.hunt.trial import run_trial
from scenarios.registry import find
from swarmscope import Agent, Scenario
from tests.bugs.textbook import PROTOCOLS, SCALES
from tests.engine.tools.hunt.support import SERVER, Bank, Client, Deposit, Server

pytestmark = pytest.mark.integration


class Journal(Agent):
    """Appends an entry every 10 ms. It compacts its log after 50 s, and forgets the snapshot in a crash."""

    durable = ("log", "written")

    def __init__(self, params=None):
        self.log = self.snapshot = self.written = 0

    def on_start(self):
        self.ctx.set_timer("append", 10 * MILLISECOND)

    def on_timer(self, name):
        self.log += 1
        self.written += 1
        if self.log == 5_000:
            self.log, self.snapshot = 0, self.log
        self.ctx.note("holds", lost=self.written - self.log - self.snapshot)
        self.on_start()


class Compacting(Scenario):
    name = "compacting"
    roles = (Role("journal", Journal, 1),)

    @safety("holds")
    def nothing_lost(self, sim, noted, memory):
        """The journal holds every entry."""
        return "entries are lost" if noted.data["lost"] else ""


def random_results(space, count):
    return [result for number in range(count) for result in run_plan(space, TrialPlan("random", number))]


def test_a_bug_that_needs_a_late_fault_is_found_and_its_script_repeats_it():
    [found] = swarmscope.hunt(Compacting, budget=300, jobs=1, faults=["crash"])
    sim = swarmscope.simulate(Compacting, seed=found["seed"], until=200, script="\n".join(found["script"]))
    assert sim.invariant_checker.broken["nothing-lost"].time > 50 * SECOND


def test_a_late_trial_equals_a_run_from_the_start():
    space = SearchSpace(Compacting, {}, faults=("crash",))
    late = [result for result in random_results(space, 40) if result.schedule.faults[0].at > 10 * SECOND]
    assert late
    for result in late:
        options = replace(space.base.options, max_events=NEVER)
        plain = run_trial(space.start_simulation(result.schedule), result.schedule, options)
        assert (plain.violation, plain.script, plain.evidence) == (result.violation, result.script, result.evidence)


def test_a_late_trial_does_not_depend_on_the_plans_before_it():
    in_order = random_results(SearchSpace(Compacting, {}), 30)
    space = SearchSpace(Compacting, {})
    backwards = [run_plan(space, TrialPlan("random", number))[0] for number in reversed(range(30))]
    assert backwards[::-1] == in_order


def test_a_new_kind_of_note_attracts_late_faults():
    class Announcing(Journal):
        def on_timer(self, name):
            if self.log == 3_000:
                self.ctx.note("flushed")
            super().on_timer(name)

    scenario = type("Announcing", (Compacting,), {"roles": (Role("journal", Announcing, 1),)})
    later_run = SearchSpace(scenario, {}).base.later_run
    starts = [later_run.choose(Stream(number, "test"), 10_000).start for number in range(200)]
    assert sum(26 * SECOND < start <= 30 * SECOND for start in starts) > 60  # 14 of 200 by chance
    assert min(starts) < 5 * SECOND and max(starts) > 55 * SECOND


def test_faults_outlast_a_timeout_that_never_expires_without_faults():
    class GivesUp(Client):
        def on_timer(self, name):
            if name == "give up":
                self.ctx.note("deposited", balance=2)
            else:
                self.ctx.send(SERVER, Deposit())
                self.ctx.set_timer("retry", 5 * SECOND)

        def on_start(self):
            self.ctx.set_timer("give up", 40 * SECOND)
            self.on_timer("retry")

        def on_receipt(self, sender, receipt):
            super().on_receipt(sender, receipt)
            self.ctx.cancel_timer("give up")

    scenario = type("Slow", (Bank,), {"roles": (Role("client", GivesUp, 1), Role("server", Server, 1))})
    space = SearchSpace(scenario, {}, faults=("partition",))
    assert space.base.survey.window < SECOND and space.base.survey.timeouts == (5 * SECOND, 40 * SECOND)
    assert any(result.violation for result in islice(Hunter(space, ("random",)).results(), 100))


def test_a_trial_lasts_until_a_delayed_message_has_arrived():
    class Forgets(Server):
        def on_deposit(self, sender, deposit):
            self.has_seen &= self.ctx.now < 30 * SECOND
            super().on_deposit(sender, deposit)

    scenario = type("Late", (Bank,), {"roles": (Role("client", Client, 1), Role("server", Forgets, 1))})
    schedule = Schedule(0, {}, (Fault(0, "latency 40s"),), 10 * MILLISECOND)
    assert SearchSpace(scenario, {}).base.run(schedule).violation.time == 40 * SECOND


def test_faults_that_take_too_many_events_are_repaired_early():
    setup = SearchSpace(Bank, {}).base
    faults = Fault(0, "loss 100%"), Fault(3_000 * SECOND, "crash server")
    result = setup.run(Schedule(0, {}, faults, 4_000 * SECOND), max_fault_events=600)
    assert result.schedule.faults == faults[:1] and result.schedule.repair_at < 200 * SECOND
    assert result.repairs == (Fault(result.schedule.repair_at, "loss 0%"),)
    assert setup.run(result.schedule) == result


@pytest.mark.parametrize("seed", range(6))
def test_colluding_replicas_are_among_the_first_trials(seed):
    space = SearchSpace(find("pbft"), {}, seed, byzantine=2, invariant="agreement")
    *_, last = islice(Hunter(space).results(), 20)
    assert last.violation and last.script[0] == "at 0s byzantine r0,r1 colluder"


def test_the_options_of_a_violation_after_the_horizon_repeat_it(capsys, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "late.py").write_text(LATE_RESTART)
    assert main(["hunt", "./late.py", "--faults", "crash", "--budget", "300", "--jobs", "1"]) == 1
    _, script, options, *_ = capsys.readouterr().out.split("\n\n")
    (tmp_path / "faults.txt").write_text(script)
    arguments = options.partition("Options: ")[2].splitlines()[0].split()
    assert main(["run", "./late.py", "--script", "faults.txt", *arguments]) == 1
    assert main(["run", "./late.py", "--script", "faults.txt", *arguments[: arguments.index("--until")]]) == 0


LATE_RESTART = """
from swarmscope import SECOND, Agent, Role, Scenario, safety

class Node(Agent):
    def __init__(self, params):
        self.was_restarted = False

    def on_start(self):
        self.ctx.set_timer("tick", SECOND)

    def on_timer(self, name):
        self.ctx.note("ticked")
        self.on_start()

    def on_restart(self):
        self.ctx.set_timer("tick", 11 * SECOND)
        self.was_restarted = True

class Late(Scenario):
    name = "late"
    title = "Late"
    horizon = 10
    roles = (Role("node", Node, 1),)

    @safety("ticked")
    def never_restarted(self, sim, noted, memory):
        return "restarted" if sim.agents[0].was_restarted and sim.now > 11 * SECOND else ""
"""


@pytest.mark.slow
@pytest.mark.parametrize("scale", SCALES)
@pytest.mark.parametrize(
    "label", ["lease:wall-clock", "lease:late-grant", "cache-leases:term-from-reply", "outbox:inbox-expires"]
)
def test_bugs_that_need_a_long_delay_or_a_clock_jump_are_found_at_every_scale(label, scale):
    protocol, bug = label.split(":")
    assert swarmscope.hunt(PROTOCOLS[protocol], {"bug": bug, "scale": scale}, budget=4_000, jobs=1)
