"""Repeating a run with an edited scenario file."""

import os
import sys
import time
from pathlib import Path

import pytest
from msgspec.structs import replace

from app.runs.live.launch import start_session
from app.runs.live.reloading.edited_file import load_if_edited
from app.runs.live.reloading.reload import Reload
from app.runs.live.session import Session
from app.runs.recordings.check import check
from app.runs.recordings.format import FORMAT
from app.runs.recordings.in_memory import recorded_run
from app.runs.recordings.recording import Recording
from app.version import __version__
from engine.base.duration import SECOND
from engine.base.errors import SwarmscopeError
from engine.runtime.events import IN_FLIGHT, KIND, NUMBER, SOURCE
from engine.runtime.liveness import verdict
from scenarios.launch import launch, read_script
from scenarios.registry import find
from tests.support.app import Clock
from tests.support.edited_scenario import COUNTDOWN, FIX, OUTAGE, edit, write_scenario
from tests.support.endless_loop import ENDLESS_LOOP

pytestmark = pytest.mark.integration


@pytest.fixture
def path(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "dont_write_bytecode", True)  # Python misses an edit in the same second
    yield write_scenario(tmp_path)
    for name, module in list(sys.modules.items()):
        if str(vars(module).get("__file__")).startswith(str(tmp_path)):
            del sys.modules[name]


@pytest.fixture
def short_follow_ups(monkeypatch):
    monkeypatch.setattr(verdict, "CHEAP_EVENTS", 2_000)


@pytest.fixture
def countdown(path, short_follow_ups):
    path.write_text(COUNTDOWN)
    return path


class Run:
    def __init__(self, path, script="", until=6, **params):
        self.session = Session(str(path), params, 3, tuple(read_script(script, find(str(path)))))
        self.driver = start_session(self.session, Clock())
        self.go_to(until)

    def go_to(self, seconds):
        self.driver.go_to_time(round(seconds * SECOND))

    def give(self, command):
        self.driver.apply(read_script(command, type(self.driver.sim.scenario), typed=True)[0])

    def reload(self):
        """Replace the run with that of the edited file, and return the report."""
        edited = load_if_edited(self.session.scenario, type(self.driver.runs.scenario))
        steps = Reload(self.driver.runs, self.session, edited).steps()
        try:
            while True:
                next(steps)
        except StopIteration as end:
            self.session, report = end.value
        edited.install()
        self.driver = start_session(self.session, Clock())
        return report


def test_an_unchanged_file_is_not_loaded_again(path):
    assert load_if_edited(str(path), find(str(path))) is None


def test_the_run_is_that_of_the_edited_file_with_the_same_faults(path):
    run = Run(path, OUTAGE)
    edit(path, *FIX)
    assert run.reload().describe() == ["1 verdict changed:", "  unique up to 6s: violated → OK"]
    expected = launch(path, {}, 3, OUTAGE)
    expected.run(until=6)
    assert (run.driver.sim.now, run.driver.sim.digest) == (6 * SECOND, expected.digest)
    edit(path, *FIX[::-1])
    assert run.reload().changed_verdicts == ["unique up to 6s: OK → violated"]


def test_a_comment_changes_nothing_and_later_commands_still_run(path):
    run = Run(path, OUTAGE, until=3)
    run.driver.step()
    run.give("crash c1")
    before = run.driver.sim
    edit(path, "DURABLE = ()", "DURABLE = ()  # none")
    [sentence] = run.reload().describe()
    assert sentence.startswith("No verdict changed") and sentence.endswith("the same as before.")
    assert (run.driver.sim.events, run.driver.sim.digest) == (before.events, before.digest)
    run.go_to(6)
    before.run(until=6)
    assert run.driver.sim.digest == before.digest


@pytest.mark.parametrize("moment", [1.5, 2.7, 5])
def test_all_branches_and_the_future_of_a_rewound_run_are_kept(path, moment):
    run = Run(path, OUTAGE)
    run.go_to(2.2)
    run.give("crash c1")
    run.go_to(8)
    run.go_to(moment)
    edit(path, *FIX)
    report = run.reload()
    at_moment = ["unique up to 5s: violated → OK"] if moment == 5 else []
    at_ends = [f"unique in branch {number} up to {end}s: violated → OK" for number, end in ((1, 6), (2, 8))]
    assert report.changed_verdicts == [*at_moment, *at_ends]
    history = run.driver.history
    assert (history.branch.number, history.sim.now, history.is_behind) == (2, moment * SECOND, True)
    run.driver.go_to_end()
    assert (history.sim.now, len(history.sim.commands), len(history.sim.alive())) == (8 * SECOND, 3, 2)


def test_a_command_on_a_message_finds_that_message_under_its_new_number(path):
    run = Run(path, until=2)
    [number] = [one[NUMBER] for one in run.driver.sim.calendar if one[KIND] in IN_FLIGHT and one[SOURCE] == 2]
    run.give(f"drop m{number}")
    run.go_to(3.5)
    edit(path, "self.round += 1", 'self.round += 1; self.ctx.set_timer("unused", 9 * SECOND)')
    assert run.reload().warnings == ()
    [lost] = [event for event in run.driver.sim.trace.events() if event.is_message and event.kind != "deliver"]
    assert (lost.peer, lost.message.round) == ("c2", 2) and lost.number != number


def test_a_command_that_no_longer_applies_is_reported_and_the_others_run(path):
    run = Run(path, f"at 1.5s crash c2\n{OUTAGE}")
    edit(path, "high=9)] = 2", "high=9)] = 1")
    [warning] = run.reload().warnings
    assert warning.startswith("Skipped “at 1.5s crash c2”")
    assert run.driver.sim.commands == OUTAGE.splitlines()


def test_a_scenario_command_that_is_gone_is_reported_whether_it_has_run_or_not(path):
    method = '    @command("skip")\n    def skip(self, sim):\n        "Skip."\n        sim.agents[0].ticket += 5\n\n'
    edit(path, "liveness, param", "command, liveness, param")
    edit(path, "    @safety", f"{method}    @safety")
    run = Run(path, "at 1s skip\nat 9s skip")
    edit(path, method, "")
    skipped = [warning.partition(":")[0] for warning in run.reload().warnings]
    assert skipped == ["Skipped “at 1s skip”", "Skipped “at 9s skip”"]


STUCK, FINISHES = "STOP = 5", "STOP = 0"
NO_CHANGE = "verdict changed up to 6s. The events"


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        (STUCK, FINISHES, ["1 verdict changed:", "  done: stuck → finishes at 100s"]),
        (FINISHES, STUCK, ["1 verdict changed:", "  done: finishes at 100s → stuck"]),
        (STUCK, "STOP = 0; STEP = 0.5", ["1 verdict changed:", "  done: stuck → OK"]),
        (STUCK, "STOP = 4", ["done: stuck → still stuck", f"No {NO_CHANGE} are the same as before."]),
        (FINISHES, "STOP = 0; STEP = 0.5", [f"No {NO_CHANGE} differ."]),
        (
            STUCK,
            "STOP = 0; START = 10**9",
            [
                "done: stuck → unknown (still making progress at the event limit)",
                f"No other {NO_CHANGE} are the same as before.",
            ],
        ),
        (
            STUCK,
            "STOP = None",
            [
                "done: stuck → unknown (the code raises an exception later)",
                f"No other {NO_CHANGE} are the same as before.",
            ],
        ),
    ],
)
def test_a_liveness_invariant_is_judged_by_how_the_runs_end(countdown, before, after, expected):
    edit(countdown, STUCK, before)
    run = Run(countdown)
    edit(countdown, before, after)
    assert run.reload().describe() == expected
    assert run.driver.sim.now == 6 * SECOND


def test_each_branch_is_judged_with_its_later_commands(countdown):
    run = Run(countdown, "at 2s freeze counter\nat 200s thaw counter")
    run.go_to(1)
    run.give("crash counter")
    edit(countdown, STUCK, FINISHES)
    assert run.reload().describe()[:3] == [
        "1 verdict changed:",
        "  done in branch 1: stuck → finishes at 290s",
        "done in branch 2: stuck → still stuck",
    ]


@pytest.mark.parametrize(
    ("after", "moment", "found"), [("STOP = 4", 70, "done"), ("STOP = 4", 3, ""), (FINISHES, 70, "")]
)
def test_the_violation_of_a_hunt_stays_marked_only_if_the_run_is_still_stuck(countdown, after, moment, found):
    run = Run(countdown, until=70)
    run.session = replace(run.session, found="done")
    run.go_to(moment)
    edit(countdown, STUCK, after)
    run.reload()
    assert (run.session.found, run.driver.sim.now) == (found, moment * SECOND)


@pytest.mark.parametrize(("after", "found"), [("STOP = 4; STEP = 11", "done"), ("STOP = 0; STEP = 11", "")])
def test_the_recording_of_a_hunt_is_violated_with_edited_code_only_if_it_is_still_stuck(countdown, after, found):
    run = Run(countdown, until=70)
    side = recorded_run(run.driver.history, "")
    edit(countdown, STUCK, after)
    edited = load_if_edited(str(countdown), type(run.driver.sim.scenario))
    edited.install()
    recording = Recording(FORMAT, __version__, str(countdown), edited.kind, "", 3, {}, {}, (side,), True)
    assert check(recording._replace(found="done")).recording.found == found


def test_an_added_invariant_is_reported(path, short_follow_ups):
    run = Run(path)
    edit(
        path,
        "    @safety",
        '    @liveness\n    def ends(self, sim):\n        "Ends."\n        return "no"\n\n    @safety',
    )
    assert run.reload().changed_verdicts == ["ends: – → stuck"]


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        ("DURABLE = ()", "DURABLE = (", "line 5: SyntaxError"),
        ("DURABLE = ()", "import no_such_module", "ModuleNotFoundError"),
        ("DURABLE = ()", "raise SystemExit", "SystemExit"),
        ("DURABLE = ()", ENDLESS_LOOP, "did not return"),
        ("class Client(", "class Other(", "NameError"),
        ("class Tickets(Scenario)", "class Tickets", "defines no scenario"),
        ("clients", "users", "clients"),
        ("self.round = 0", "1 / 0", "ZeroDivisionError"),
        ("self.round = 0", ENDLESS_LOOP, "did not return"),
        ('self.ctx.set_timer("take", SECOND)', "1 / 0", r"c1 failed at 0s: ZeroDivisionError.*tickets.py, line 36"),
        ('self.ctx.set_timer("take", SECOND)', ENDLESS_LOOP, "c1 failed at 0s: StuckError"),
        ("self.ticket += 1", "self.tickets += 1", "server failed at 1.*AttributeError"),
        ("first = memory", "first = memo", "NameError"),
    ],
)
def test_a_file_with_an_error_leaves_the_run_as_it_was(path, old, new, reason):
    run = Run(path, OUTAGE, clients=2)
    digest = run.driver.sim.digest
    edit(path, old, new)
    with pytest.raises(SwarmscopeError, match=reason):
        run.reload()
    assert run.driver.sim.digest == digest
    run.go_to(1)
    run.go_to(6)
    assert run.driver.sim.digest == digest


def test_a_module_that_only_a_handler_imports_is_loaded_again(path, monkeypatch):
    monkeypatch.syspath_prepend(path.parent)
    helper = path.with_name("ticket_step.py")
    helper.write_text("STEP = 0\n")
    edit(path, "self.ticket += 1", "import ticket_step; self.ticket += ticket_step.STEP")
    run = Run(path)
    edit(helper, "0", "1")
    os.utime(helper, (time.time() + 1,) * 2)  # the clock of a file system is coarse
    assert run.reload().changed_verdicts == ["unique up to 6s: violated → OK"]


def test_an_edited_module_is_loaded_again_and_an_error_in_it_leaves_the_old_classes(path):
    package = path.parent / "ticket_office"
    package.mkdir()
    (package / "__init__.py").touch()
    helper = package / "rules.py"
    helper.write_text("from swarmscope import Message\nDURABLE = ()\nclass Take(Message):\n    round: int\n")
    edit(path, "class Take(Message):\n    round: int", "from .rules import DURABLE, Take")
    run = Run(path.rename(package / path.name), OUTAGE)
    edit(helper, "round: int", "round: int\n    def __post_init__(self): 1 / 0")
    with pytest.raises(SwarmscopeError, match=r"rules\.py, line 5"):
        run.reload()
    run.driver.sim.restore(run.driver.sim.checkpoint())  # pickle requires the classes that the run was started with
    edit(helper, "1 / 0", "pass")
    edit(helper, *FIX)
    assert run.reload().changed_verdicts == ["unique up to 6s: violated → OK"]
    run.driver.sim.restore(run.driver.sim.checkpoint())
    assert load_if_edited(run.session.scenario, type(run.driver.sim.scenario)) is None


@pytest.mark.parametrize("statement", ["lazy from .. import rules", "lazy import lazy_office.rules as rules"])
def test_a_lazy_module_outside_the_folder_of_the_scenario_is_loaded_again(path, write, monkeypatch, statement):
    monkeypatch.setattr("scenarios.packages._FINDER.folders", {})
    write("lazy_office/__init__.py", "")
    write("lazy_office/models/__init__.py", "")
    helper = Path(write("lazy_office/rules.py", "STEP = 0\n"))
    edit(path, "DURABLE = ()", f"{statement}\nDURABLE = ()")
    edit(path, "self.ticket += 1", "self.ticket += rules.STEP")
    run = Run(path.rename(helper.parent / "models" / path.name))
    edit(helper, "0", "1")
    os.utime(helper, (time.time() + 1,) * 2)  # the clock of a file system is coarse
    assert run.reload().changed_verdicts == ["unique up to 6s: violated → OK"]
    run.go_to(6)
    run.driver.sim.restore(run.driver.sim.checkpoint())
    edit(helper, "1", "0 ")
    assert run.reload().changed_verdicts == ["unique up to 6s: OK → violated"]


def test_a_module_that_a_rejected_version_loaded_lazily_is_not_kept(path, write, monkeypatch):
    monkeypatch.setattr("scenarios.packages._FINDER.folders", {})
    write("lazy_office/__init__.py", "")
    helper = Path(write("lazy_office/rules.py", "STEP = 1\n"))
    path = path.rename(helper.with_name(path.name))
    run = Run(path)
    edit(path, "DURABLE = ()", "lazy from . import rules\nDURABLE = ()")
    edit(path, "self.ticket += 1", "self.ticket += rules.STEP")
    edited = load_if_edited(str(path), type(run.driver.sim.scenario))
    with edited.active():
        launch(edited.kind, {}, 1).run(until=2)
        assert "lazy_office.rules" in sys.modules
    assert "lazy_office.rules" not in sys.modules
