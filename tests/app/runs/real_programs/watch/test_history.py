"""A long session drops its oldest history, and otherwise behaves as if it had not."""

import asyncio
import gc
import json
import random
import re
import weakref

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from app.base.config.watch_limits import HistoryBudget
from app.entry.commandline.cli import main
from app.runs.live.session import Session
from app.runs.real_programs.realtime.launch import launch_real_time
from app.runs.real_programs.watch.history import MAX_ROW_MESSAGES, WatchSource
from app.runs.recordings.reader import read
from app.ui.application import SwarmscopeApp
from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from scenarios.launch import launch
from scenarios.real_programs.continuation.scenario import omitted_rows
from tests.support.app import screen_text
from tests.support.processes import until
from tests.support.watching import NO_TIMEOUT, Conversation, anomalies, http_proxy, tool_call, tool_result


@pytest.fixture(autouse=True)
def _skip_garbage_collection(monkeypatch):
    """Save time, because the heap of a test process is large."""
    monkeypatch.setattr("app.runs.real_programs.watch.history.collect", lambda: None)


def reported(sim):
    """Return the findings about calls. Those that are computed from the trace cover only the history."""
    return [finding.message for finding in sim.findings() if "subject" in finding.evidence]


def say_at_random(talk):
    rng, unanswered = random.Random(1), []
    for number in range(120):
        talk.wait(0.1)
        if unanswered and rng.random() < 0.5:
            talk.say("server", tool_result(unanswered.pop(rng.randrange(len(unanswered))), "done"))
        else:
            talk.say("client", tool_call(number, n=rng.randrange(3)))
            unanswered.append(number)
        talk.gateway.on_tick()
    talk.wait(4000)


@pytest.mark.integration
@pytest.mark.parametrize(
    "script",
    [
        "fault drop replies share=30% count=12\nfault fail skip=30 count=20 code=7\nfault delay 2s share=50%",
        "reseed 4\nlatency 1s\nloss 20% client > server\nduplicate 20%\nreorder 30%\nbandwidth 1kB/s",
        "at 3s freeze server\nat 5s thaw server\nat 7s partition client | server\nat 9s heal",
        "at 3s crash client\nat 5s restart client\nat 6s slow server 3x\nat 9s crash 1 of *",
        "fault delay 300ms\nat 3s freeze proxy\nat 5s thaw proxy\nat event 300 fault off\nat 6s leave server",
    ],
)
async def test_faults_metrics_and_findings_are_those_of_a_session_without_a_limit(script, tmp_path, capsys):
    file = tmp_path / "run.swarm"
    async with Conversation(script, has_manual_clock=True) as whole:
        say_at_random(whole)
    async with Conversation(script, has_manual_clock=True, record=str(file), budget=HistoryBudget(40)) as cut:
        say_at_random(cut)
    assert cut.deliveries == whole.deliveries
    assert (cut.sim.metrics(), cut.sim.messages) == (whole.sim.metrics(), whole.sim.messages)
    assert reported(cut.sim) == reported(whole.sim)
    calls = [row for row in cut.sim.calls.rows if row.status != "sent"]  # without late replies to dropped rows
    assert [row.messages for row in calls] == [whole.sim.calls.get(row.key).messages for row in calls]
    dropped = omitted_rows(cut.sim)
    assert dropped >= len(whole.sim.calls) - len(calls)
    assert dropped and main(["replay", "--verify", str(file)]) == 0
    assert f"with {dropped} older rows, is in the numbered files" in " ".join(capsys.readouterr().out.split())
    assert all(main(["replay", "--verify", part]) == 0 for part in cut.run.finished_files)


async def record_calls(file, count, after_call=lambda number: None):
    async with Conversation(has_manual_clock=True, record=str(file), budget=HistoryBudget(19)) as talk:
        for number in range(count):
            talk.wait(1)
            talk.call(number, f"order-{number}-done")
            after_call(number)
            talk.gateway.on_tick()
    return talk.run


def recorded_orders(files):
    return {int(number) for file in files for number in re.findall(r"order-(\d+)-done", file.read_text())}


@pytest.mark.integration
async def test_every_call_stays_in_a_numbered_file_and_no_file_is_replaced(tmp_path, capsys):
    others = {"run.1.swarm": "an earlier watch", "run.3.swarm": "another"}
    for name, text in others.items():
        (tmp_path / name).write_text(text)
    run = await record_calls(tmp_path / "run.swarm", 25)
    files = [tmp_path / name for name in ("run.4.swarm", "run.5.swarm", "run.swarm")]
    assert run.finished_files == [str(file) for file in files[:2]] and recorded_orders(files) == set(range(25))
    assert {file.name: file.read_text() for file in tmp_path.iterdir() if file not in files} == others
    assert f"saved in {files[1]}, and the recording continues in {files[2]}" in capsys.readouterr().err
    parts = [read(str(file)) for file in files]
    assert [(part.whole, part.previous, part.is_continued) for part in parts] == [
        (True, "", True),
        (True, "run.4.swarm", True),
        (True, "run.5.swarm", False),
    ]
    assert main(["analyze", str(files[1]), "--json"]) == 0
    part = json.loads(capsys.readouterr().out)["part"]
    assert (round(part["start"]), round(part["end"]), part["previous"], part["continued"]) == (
        10,
        20,
        "run.4.swarm",
        True,
    )
    assert main(["analyze", str(files[0])]) == 0
    assert "covers 0.000s to 10.000s of a longer session.\nThe session continued" in capsys.readouterr().out


@pytest.mark.integration
@pytest.mark.posix
async def test_a_file_that_has_taken_the_name_of_the_recording_is_left_alone(tmp_path):
    file = tmp_path / "run.swarm"

    def take_name(number):
        if number == 3:
            file.rename(tmp_path / "moved.swarm")
            file.write_text("another watch")

    await record_calls(file, 15, take_name)
    assert file.read_text() == "another watch"
    assert recorded_orders([tmp_path / "moved.swarm", tmp_path / "run-2.swarm"]) == set(range(15))


@pytest.mark.integration
async def test_an_open_call_outlasts_newer_rows_but_not_with_all_its_messages():
    async with Conversation(budget=HistoryBudget(100)) as talk:
        talk.say("client", {"id": "old", "method": "tools/call", "params": {"_meta": {"progressToken": 1}}})
        for number in range(MAX_ROW_MESSAGES):
            talk.say("server", {"method": "notifications/progress", "params": {"progressToken": 1, "progress": number}})
        for number in range(30):
            talk.call(number, "word " * 395 + "end")
        talk.gateway.on_tick()
        talk.say("server", tool_result("old", "built"))
    assert talk.opened(0).result == "built" and len(talk.opened(0).messages) == MAX_ROW_MESSAGES + 1
    assert len(talk.sim.calls) == 21 and talk.sim.attachments.added == 20
    assert "word end" in talk.opened(1).messages[1].body


@pytest.mark.integration
async def test_an_http_request_that_a_fault_holds_is_answered_after_the_history_is_dropped():
    async def answer(request):
        return web.json_response(tool_result((await request.json())["id"], "done"))

    async with (
        RawTestServer(answer) as server,
        http_proxy(str(server.make_url("/")), "freeze server") as (url, run),
        aiohttp.ClientSession() as client,
    ):
        run.source.budget = HistoryBudget(5)
        responses = asyncio.gather(*[client.post(url, json=tool_call(number)) for number in range(6)])
        await until(lambda: run.start_commands)
        run.source.budget = HistoryBudget()
        run.apply(parse("thaw server"))
        assert [(await response.json())["id"] for response in await responses] == list(range(6))
    assert [(row.status, row.attempt) for row in run.sim.calls.rows] == [("ok", 1)] * 6


async def test_redis_entries_become_stuck_across_a_snapshot_and_no_worker_starts_again():
    source = WatchSource()
    run = launch_real_time("watch-redis", {"workers": 2}, 0, (), source, is_headless=True)
    await source.open(run)
    for command in (
        'at 1s stream jobs {"length":1,"groups":{"g":{"lag":0,"pending":2,"consumers":{}}}}',
        "at 2s freeze w1",
        "at 3s delivered jobs g 1-0 w1 1 9s",
        "at 4s delivered jobs g 2-0 other 1 0s",
    ):
        run.sim.apply(command)
    whole, notes = run.sim, []
    whole.run_to(5 * SECOND)
    whole.note_listeners.append(notes.append)
    run.start_over(source.snapshot("dropped"))
    assert not notes
    for sim in (whole, run.sim):
        sim.apply("thaw w1")
        sim.run_to(20 * SECOND)
    assert run.sim.result_tables() == whole.result_tables() and anomalies(run.sim).count("stuck") == 2


@pytest.mark.parametrize("name", ["watch-mcp", "watch-otlp", "watch-redis"])
def test_a_snapshot_holds_every_attribute_that_is_not_a_parameter(name):
    for agent in launch(name, {}, 0).agents:
        assert set(agent.state()) - {"reply_timeout", "_stuck_after"} == set(agent.snapshot_types)


@pytest.mark.parametrize("command", ["snapshot {}", "rows [1]", "finding client stuck {}", "finding client no-reply 1"])
def test_invalid_data_is_refused(command):
    with pytest.raises(CommandError, match=r"is invalid|has no finding"):
        launch("watch-mcp", {}, 0).apply(command)


@pytest.mark.integration
async def test_a_paused_screen_keeps_the_old_history_until_it_returns_to_the_present():
    talk = Conversation("fault drop tool=lost", is_headless=False, budget=HistoryBudget(20))
    old_run = weakref.ref(talk.sim)
    app = SwarmscopeApp(Session("watch-mcp", NO_TIMEOUT, 0, real_time=talk.run))
    async with app.run_test(size=(120, 40)) as pilot:
        await until(lambda: talk.is_open)
        talk.call(0, "", "oldest")
        await until(lambda: "oldest" in screen_text(app))
        await pilot.press("space")
        await until(lambda: app.screen.driver.paused)
        for number in range(1, 12):
            talk.call(number, "")
        await until(lambda: talk.run.start_commands)
        await pilot.pause()
        assert "oldest" in screen_text(app)
        await pilot.press("end")
        talk.say("client", tool_call(12, "lost"))
        await until(lambda: "8 older rows dropped" in screen_text(app) and "request dropped" in screen_text(app))
        assert "live" in screen_text(app).splitlines()[0] and app.screen.driver.sim.digest == talk.sim.digest
        await pilot.pause()
        gc.collect()
        assert old_run() is None
    assert not app.errors and talk.run.error is None and not talk.run.is_live
