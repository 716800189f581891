"""`W` explains a violation on the screen."""

import re
import sys
from contextlib import asynccontextmanager
from itertools import repeat
from pathlib import Path

import pytest
from msgspec.structs import replace

from app.entry.commandline.cli import main
from app.runs.cause_search.explainer import Explainer
from app.runs.live.replays import ensure_checked, open_replay_session
from app.ui.application import SwarmscopeApp
from app.ui.screens.live.why.violation import ViolationScreen
from app.ui.settings.settings import Settings
from engine.runtime.observers.invariants import FirstViolation
from engine.tools.explanation.violations.symptom import symptom_of
from scenarios.registry import find
from tests.engine.tools.explanation.violations.meters import metered
from tests.engine.tools.explanation.violations.support import STALE_RELEASE
from tests.support.app import (
    NARROW,
    WIDE,
    Clock,
    forward,
    live,
    open_application,
    open_live_screen,
    press,
    screen_text,
    settle,
)
from tests.support.explanations import assert_tells, checked_summary, played, replayed
from tests.support.paths import ROOT

pytestmark = [pytest.mark.integration, pytest.mark.posix]

MANUAL = (ROOT / "docs" / "node.md").read_text(encoding="utf-8")
NODE = re.search(r"```python\n(.*?)```", MANUAL, re.DOTALL)[1]
MANUAL_TEST = "--virtual-time --rate 10 --time-limit 100ms --clients 1 --latency 10ms --seed 364"
LOST_VALUE = (
    r"lost value: (n\d) acknowledged (\d+), but the final read on (n\d)",
    "Fault: partition",
    r"\1's \w+ \w+=\[?\2\b.* to \3 is dropped by the partition\. No retry was found",
    r"\3 answers c\d's final read",
)

BATCHING_NODE = """
import json, sys, threading, time

def send(dest, **body):
    print(json.dumps({"src": name, "dest": dest, "body": body}), flush=True)

def gossip():
    while True:
        time.sleep(0.2)
        send("n1" if name == "n2" else "n2", type="gossip", values=unsent)
        unsent.clear()

values, unsent = [], []
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "init":
        name = body["node_id"]
        threading.Thread(target=gossip, daemon=True).start()
    elif body["type"] == "broadcast":
        values.append(body["message"])
        unsent.append(body["message"])
    elif body["type"] == "gossip":
        values += body["values"]
        continue
    reply = {"messages": values} if body["type"] == "read" else {}
    send(message["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"], **reply)
"""


def record(folder, options, source=NODE):
    program, recording = folder / "my_node.py", folder / "bug.swarm"
    program.write_text(source, encoding="utf-8")
    test = ["-w", "broadcast", "--nodes", "2", "--command", "at 0s partition n1 | n2", *options.split()]
    assert main(["node", "--headless", *test, "--record", str(recording), "--", sys.executable, str(program)]) == 1
    return recording


@asynccontextmanager
async def at_end(recording, size, **options):
    session = replace(ensure_checked(open_replay_session(str(recording), **options)), paused=True)
    async with open_application(SwarmscopeApp(session, clock=Clock(), settings=Settings()), size) as pilot:
        screen = live(pilot.app)
        screen.run.history.go_to(screen.run.history.branch.events)
        screen.draw(everything=True)
        yield screen, pilot


async def explained(pilot, *keys):
    """Press `keys`, and return the text in the dialog as one line."""
    await press(pilot, *keys)
    dialog = pilot.app.screen
    assert isinstance(dialog, ViolationScreen)
    for worker in [worker for worker in pilot.app.workers if worker.node is dialog]:
        await worker.wait()
    await settle(pilot)
    box = dialog.query_one("#why-box").region
    return " ".join(" ".join(screen_text(pilot.app).splitlines()[box.y : box.bottom]).replace("│", "").split())


@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_the_bug_in_the_manual_is_explained_as_the_manual_shows(tmp_path, size):
    async with at_end(record(tmp_path, MANUAL_TEST), size) as (screen, pilot):
        text = await explained(pilot, "W")
        expected = re.search(r"```text\n(✗ lost value.*?)```", MANUAL, re.DOTALL)[1].splitlines()
        assert len(expected) == 5
        assert all(" ".join(line.split()) in text for line in expected), text
        assert "Which faults were needed is unknown" in text and "needed)" not in text
        request = "n2 receives broadcast message=1 from c2"
        assert request not in text
        assert request in await explained(pilot, "w")
        await press(pilot, "w", "down", "down", "enter")
        assert pilot.app.screen is screen
        assert screen.sim.trace.event(screen.sim.events).kind == "cut"


@pytest.fixture
def recording(tmp_path, options, source):
    """A recording of a failed test. A test in real time cannot start inside an event loop."""
    return record(tmp_path, f"{options} --seed 1", source)


@pytest.mark.parametrize(
    ("options", "source", "is_older_than_trace"),
    [
        pytest.param("--time-limit 1 --rate 50 --recovery 0.1", NODE, False, id="real time"),
        pytest.param("--virtual-time --time-limit 1 --rate 20 --recovery 220", BATCHING_NODE, True, id="old batch"),
    ],
)
async def test_a_message_without_a_recorded_cause_is_found(recording, is_older_than_trace):
    history = replayed(recording)
    sentences = checked_summary(history, "no-lost-values")
    assert_tells([history.sim.invariant_checker.broken["no-lost-values"].detail, *sentences], *LOST_VALUE)
    async with at_end(recording, NARROW) as (screen, pilot):
        text = await explained(pilot, "W")
        assert all(sentence in text for sentence in sentences), text
        dropped = next(event for event in pilot.app.screen.events if event.kind == "cut")
        assert (screen.sim.trace.event(dropped.index) is None) == is_older_than_trace


def test_the_export_of_a_violation_has_the_fault_and_the_dropped_message(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert main(["export", str(record(tmp_path, MANUAL_TEST)), "--to", "mermaid", "--why", "no-lost-values"]) == 0
    (diagram,) = tmp_path.glob("*.mmd")
    assert_tells(diagram.read_text(encoding="utf-8").splitlines(), ".*partition n1", r".*-x.*broadcast", ".*read_ok")


async def test_a_selected_violation_is_explained_and_its_text_is_not_markup():
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        sim = forward(screen, 40)
        name = sim.scenario.invariants[0].name
        sim.invariant_checker.broken[name] = FirstViolation(sim.now, 20, "[b]made up[/]")
        await press(pilot, "!")
        assert f"✗ {name}" in screen_text(pilot.app).splitlines()[-2]
        assert f"invariant {name} is violated ✗ [b]made up[/]" in await explained(pilot, "w")
        assert pilot.app.screen.events[-1].index == 20


async def test_a_list_opens_at_its_first_bold_event_with_the_legend_and_is_copied_with_a_word():
    history = metered("at 20.005s drop reading", readings=24, is_noisy=True)
    async with open_live_screen(scenario="pbft", size=NARROW) as (_, pilot):
        await pilot.app.push_screen(ViolationScreen(Explainer(history, symptom_of(history.sim, "all-counted"))))
        text = await explained(pilot)
        assert "Includes all events that changed meter, messages it ignored, and faults." in text
        assert re.search(r"Bold: start with these \d of \d\d events", text), text
        assert "Reading number=21 " in text and "Reading number=1 " not in text, text
        await press(pilot, "y")
        copied = pilot.app.clipboard.splitlines()
        assert_tells(copied, ".*marked “main”", r" +1\.010s  meter receives", r"main  24\.010s  meter receives")


async def test_the_diagram_prints_a_time_as_the_sentences_do(tmp_path):
    page = (ROOT / "docs" / "finding-a-bug.md").read_text(encoding="utf-8")
    file = tmp_path / "lock.py"
    file.write_text(re.search(r"```python\n(.*?)```", page, re.DOTALL)[1], encoding="utf-8")
    history = played(find(str(file)), {}, 1, STALE_RELEASE, 20)
    async with open_live_screen(scenario="pbft", size=(200, 120)) as (_, pilot):
        await pilot.app.push_screen(ViolationScreen(Explainer(history, symptom_of(history.sim, "exclusion"))))
        diagram, sentences = (await explained(pilot)).split("Bold: start with")
        times = re.findall(r"asked=(\d[\d,.]*s?)", diagram)
        assert times and all(time.endswith("s") for time in times), diagram
        assert f"asked={times[0]}" in sentences


async def test_an_exception_is_explained():
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        sim = forward(screen, 40)
        sim.failed(0, "KeyError: 7")
        screen.draw(everything=True)
        assert "r0 failed ✗ KeyError: 7" in await explained(pilot, "W")
        assert pilot.app.screen.events[-1].index == sim.events


OVERWRITING_COUNTER = """
import json, sys

def send(dest, **body):
    print(json.dumps({"src": message["dest"], "dest": dest, "body": body}), flush=True)

total = 0
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "gossip":
        total = body["total"]
        continue
    if body["type"] == "add":
        total += body["delta"]
        send("n1" if message["dest"] == "n2" else "n2", type="gossip", total=total)
    reply = {"value": total} if body["type"] == "read" else {}
    send(message["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"], **reply)
"""


def test_a_wrong_total_without_faults_shows_additions_and_gossip(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("counter.py").write_text(OVERWRITING_COUNTER, encoding="utf-8")
    test = "node --headless --virtual-time -w g-counter --nodes 2 --time-limit 2 --rate 20 --latency 200ms --seed 1"
    assert main([*test.split(), "--record", "bug.swarm", "--", sys.executable, "counter.py"]) == 1
    sentences = checked_summary(replayed(tmp_path / "bug.swarm"), "counter-total")
    assert_tells(sentences, r"n\d acknowledges c\d's add", r"(n\d) receives gossip", r"\1 answers c\d's final read")


@pytest.mark.parametrize("step", ["replay", "replay_without_faults"])
async def test_escape_ends_the_replay_and_leaves_the_run_unchanged(monkeypatch, step):
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        sim = forward(screen, 40)
        sim.failed(0, "KeyError: 7")
        screen.draw(everything=True)
        digest = sim.digest
        with monkeypatch.context() as patch:
            patch.setattr(Explainer, step, lambda self: repeat(None))  # a replay that never ends
            await pilot.press("W")
            (worker,) = [worker for worker in pilot.app.workers if isinstance(worker.node, ViolationScreen)]
            await press(pilot, "down", "w", "y", "escape")
            while not worker.is_finished:
                await pilot.pause()
            assert pilot.app.screen is screen and screen.sim.digest == digest
        assert "r0 failed" in await explained(pilot, "W")


UNRETRIED_GREETING = """
from swarmscope import SECOND, Agent, Role, Scenario, liveness

class Peer(Agent):
    has_heard = False

    def on_start(self):
        self.ctx.set_timer("greet", SECOND)

    def on_timer(self, name):
        self.ctx.broadcast("hello")

    def on_message(self, sender, message):
        self.has_heard = True

class Greeting(Scenario):
    name, title = "greeting", "Greeting"
    roles = (Role("p{}", Peer, 2),)

    @liveness
    def heard(self, sim):
        return "" if sim.agents[0].has_heard else "p1 has heard nothing"
"""


async def test_an_overdue_invariant_is_explained(tmp_path):
    path, recording = tmp_path / "greeting.py", str(tmp_path / "bug.swarm")
    path.write_text(UNRETRIED_GREETING, encoding="utf-8")
    assert main(["hunt", str(path), "--faults", "partition", "--jobs", "1", "--record", recording]) == 1
    async with at_end(recording, NARROW, scenario=str(path)) as (_, pilot):
        text = await explained(pilot, "W")
        assert "invariant heard is still pending" in text and "hello to p1 is dropped by the partition" in text
        assert "(needed)" in text and "a replay without that fault satisfies the invariant" in text
