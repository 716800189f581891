"""A run that hangs or raises an exception fails in every interface, and the horizon cuts off no command."""

import json
from pathlib import Path

import pytest

import swarmscope
from app.entry.commandline.cli import main
from scenarios import registry
from tests.support.cli import command_output

pytestmark = pytest.mark.integration

SCENARIO = '''
from swarmscope import SECOND, Agent, Role, Scenario, liveness, safety

class Source(Agent):
    def on_start(self):
        self.on_timer("send")

    def on_timer(self, name):
        for replica in self.ctx.peers("replica"):
            self.ctx.send(replica, 1)
        self.ctx.set_timer("send", SECOND)

class Replica(Agent):
    durable = ("value",)

    def __init__(self, params):
        self.value = None

    def on_message(self, sender, message):
        self.value = message
        self.ctx.note("stored")

class Copy(Scenario):
    """A source copies a value."""
    name = "copy"
    title = "Copy"
    goal = "every replica has the value"
    roles = (Role("source", Source, 1), Role("r{}", Replica, 3))

    @safety("stored")
    def integrity(self, sim, noted, memory):
        """Nothing goes wrong."""
        return ""

    @liveness
    def all_stored(self, sim):
        """Every replica gets the value."""
        return ", ".join(one.name for one in sim.alive(Replica) if one.value is None)
'''
SKIPS = ('peers("replica"):', 'peers("replica")[1:]:')
SENDS_ONCE = ('self.ctx.set_timer("send", SECOND)', "")
ENDLESS = ('goal = "every replica has the value"', "is_endless = True")
RAISES = ("self.value = message", "self.value = message.value")
PHILOSOPHERS = ("negotiation", "-p", "mode=philosophers", "-p", "policy=first-come")


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def scenario(*edits):
    source = SCENARIO
    for old, new in edits:
        assert old in source
        source = source.replace(old, new)
    Path("mine.py").write_text(source, encoding="utf-8")
    return "./mine.py"


def script(text):
    Path("script.txt").write_text(text, encoding="utf-8")
    return "--script", "script.txt"


def run(capsys, *arguments, status=0):
    return json.loads(command_output(capsys, "run", *arguments, "--json", status=status))


# Hangs


@pytest.mark.parametrize("edits", [[SKIPS], [SKIPS, SENDS_ONCE], [SKIPS, ENDLESS]], ids=["polls", "idle", "endless"])
@pytest.mark.parametrize("limit", [(), ("--until", "5s")])
def test_a_run_that_hangs_without_a_fault_fails(capsys, edits, limit):
    file = scenario(*edits)
    assert "\n✗ Failed: without any fault, all-stored is pending (r1)" in command_output(
        capsys, "run", file, *limit, status=1
    )
    evidence = run(capsys, file, *limit, status=1)["evidence"]
    assert evidence["hang"] == evidence["inconclusive"] and evidence["hang"].endswith("the run is stuck")


@pytest.mark.parametrize("limit", [("--events", "0"), ("--until", "1ms")])
def test_a_run_that_is_cut_short_does_not_hang(capsys, limit):
    result = run(capsys, scenario(), *limit)
    assert result["invariants"][1]["holds"] is False and result["evidence"]["hang"] is None


@pytest.mark.parametrize("cause", ["partition r2 | *", "at 0s crash r2\nat 1s restart r2", "loss=1"])
def test_a_fault_excuses_a_hang_only_if_the_run_does_not_hang_without_it(capsys, cause):
    options = ("-p", cause) if "=" in cause else script(cause)
    assert "stuck" in command_output(capsys, "run", scenario(SENDS_ONCE), *options).split("? Inconclusive: ")[1]
    hang = run(capsys, scenario(SENDS_ONCE, SKIPS), *options, status=1)["evidence"]["hang"]
    assert hang.endswith("it also gets stuck without faults")


def test_a_slow_network_excuses_a_hang(capsys):
    file = scenario(SENDS_ONCE, ("self.value = message", "self.value = message if self.ctx.now < SECOND else None"))
    assert run(capsys, file)["evidence"]["inconclusive"] is None
    assert run(capsys, file, "-p", "latency=5s")["evidence"]["inconclusive"].endswith("the run is stuck")


def test_an_open_operation_is_a_hang_in_a_scenario_without_liveness_invariants(capsys):
    invokes = 'self.on_timer("send")', 'self.on_timer("send")\n        self.ctx.invoked("read", "x")'
    file = scenario(SENDS_ONCE, invokes, (ENDLESS[0], ""), ("    @liveness\n", ""))
    assert "1 operation not completed" in run(capsys, file, status=1)["evidence"]["hang"]


def test_check_and_sweep_fail_a_hang(capsys):
    assert "does not hang: failed" in command_output(capsys, "check", scenario(SKIPS, SENDS_ONCE), status=1)
    file = scenario(SKIPS)
    sweep = "sweep", file, "--seeds", "2", "--jobs", "1"
    assert "✗ 2 of 2 runs hung without a fault" in command_output(capsys, *sweep, status=1)
    assert [row["hang"] for row in swarmscope.sweep(file, seeds=2, jobs=1)] == [True, True]
    rows = swarmscope.sweep(scenario(SENDS_ONCE), {"loss": 1}, seeds=1, jobs=1)
    assert (rows[0]["invariants"]["all-stored"], rows[0]["hang"]) == (False, False)


def test_python_returns_a_run_that_hangs_unless_it_is_strict():
    assert swarmscope.simulate(scenario(SKIPS)).evidence()["hang"]
    with pytest.raises(swarmscope.StrictError, match=r"^without any fault"):
        swarmscope.simulate("./mine.py", strict=True)


def test_a_profile_fails_a_protocol_that_hangs(capsys, monkeypatch):
    class Stuck(registry.find("raft")):
        @swarmscope.liveness
        def never(self, sim):
            """Nothing completes."""
            return "all of it"

    monkeypatch.setattr(registry, "find", lambda name: Stuck)
    assert main(["profile", "raft", "--until", "2"]) == 1
    assert "the run is stuck" in capsys.readouterr().err
    assert main(["profile", "raft", "--until", "2", "-p", "loss=0.1"]) == 0


@pytest.mark.parametrize("options", [(), ("-p", "agents=12"), ("--preset", "demo")])
def test_the_deadlock_of_the_philosophers_fails(capsys, options):
    assert "are deadlocked" in run(capsys, *PHILOSOPHERS, *options, status=1)["evidence"]["hang"]


@pytest.mark.slow
def test_a_search_finds_a_deadlock_in_which_leases_are_renewed():
    (found,) = swarmscope.hunt("negotiation", {"mode": "philosophers", "policy": "first-come"}, budget=1, jobs=1)
    assert found["script"] == []


def test_a_rumour_that_dies_out_is_no_hang(capsys):
    result = run(capsys, "gossip", "-p", "protocol=rumour", "-p", "agents=100", "-p", "k=1", "-p", "mode=push")
    assert result["metrics"]["residue"] > 0 and result["evidence"]["hang"] is None


# Commands after the horizon


@pytest.mark.parametrize(
    "line", ["at 65s crash r1", "at event 900 crash r1", "when time >= 65s crash r1", "when events >= 400 crash r1"]
)
@pytest.mark.parametrize("edits", [[], [ENDLESS]], ids=["finite", "endless"])
def test_a_command_after_the_horizon_runs(capsys, edits, line):
    result = run(capsys, scenario(*edits), *script(line))
    assert result["evidence"]["faults"] == ["crash"] and result["time"] > 60


def test_until_cuts_off_a_command(capsys):
    result = run(capsys, scenario(), *script("at 65s crash r1"), "--until", "30s")
    assert (result["time"], result["commands"], result["evidence"]["inconclusive"]) == (30, [], None)


def test_an_endless_run_shows_the_effect_of_a_late_command(capsys):
    text = command_output(capsys, "run", "raft", *script("at 65s crash leader"))
    assert "125 s of virtual time" in text and "stopped one horizon after the last command" in " ".join(text.split())
    (row,) = swarmscope.sweep("raft", seeds=1, script="at 65s crash leader", jobs=1)
    assert row["metrics"]["leader_changes"] == 1 and row["digest"] in text


def test_a_command_that_can_never_run_prevents_a_pass(capsys):
    assert main(["run", scenario(ENDLESS), *script("when r1 crashed restart r1"), "--json"]) == 0
    result = json.loads(capsys.readouterr().out)
    assert result["time"] == 60 and "never ran" in result["evidence"]["inconclusive"]
    assert "never ran" in run(capsys, scenario(SENDS_ONCE), *script("at event 900 heal"))["evidence"]["inconclusive"]


def test_each_side_of_a_comparison_runs_a_late_command(capsys):
    sides = run(capsys, "delegation", "--preset", "demo", *script("at 601s loss 1%"))
    assert [side["commands"] for side in sides.values()] == [["at 601s loss 1%"]] * 2


def test_a_profile_lasts_until_after_a_late_command(capsys):
    result = json.loads(command_output(capsys, "profile", "raft", *script("at 40s crash leader"), "--json"))
    assert result["until"] == 70


# Exceptions


@pytest.mark.parametrize("edit", [RAISES, ('return ""', "return sim.value"), ('return ", "', "return sim.value")])
def test_simulate_raises_for_an_exception(edit):
    with pytest.raises(swarmscope.ScenarioError, match=r"(?s)AttributeError.*mine\.py"):
        swarmscope.simulate(scenario(edit, ENDLESS))
    with pytest.raises(swarmscope.StrictError):
        swarmscope.simulate("./mine.py", strict=True)


def test_simulate_returns_after_a_violation():
    assert swarmscope.simulate(scenario(('return ""', 'return "wrong"'))).invariants()[0]["holds"] is False


def test_a_sweep_in_python_raises_for_an_exception_and_keeps_its_rows():
    with pytest.raises(swarmscope.ScenarioError, match=r"in 2 of 2 runs.*sweep\('kept'\) returns the rows"):
        swarmscope.sweep(scenario(RAISES), seeds=2, jobs=1, out="kept")
    with pytest.warns(UserWarning) as caught:
        assert [row["failures"] for row in swarmscope.sweep("kept")] == [3, 3]
    assert "in 2 of 2 runs" in str(caught[-1].message)
