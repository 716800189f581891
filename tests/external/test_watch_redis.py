"""`swarmscope watch redis` with a real redis-server, which each test starts on a free loopback port."""

import asyncio
import random
import signal
import socket
import subprocess
import sys
import time

import psutil
import pytest
import redis

from app.runs.live.session import Session
from app.runs.real_programs.realtime.launch import launch_real_time
from app.runs.real_programs.watch.redaction import Redactor
from app.runs.real_programs.watch.redis_streams.changes import ChangeTracker
from app.runs.real_programs.watch.redis_streams.reader import StreamReader
from app.runs.real_programs.watch.redis_streams.source import RedisSource
from app.ui.application import SwarmscopeApp
from engine.base.commands.grammar import parse
from scenarios.real_programs.redis_streams.agents import server_of
from tests.support.app import screen_text
from tests.support.cli import command_error, command_output
from tests.support.observing import feed, new_sim, result_after, served, watching
from tests.support.paths import ROOT
from tests.support.processes import PATIENCE_S, status_of, until

PASSWORD = "correct-horse"
OUTCOMES = ("acknowledged", "removed_unread", "outcome_unknown")
EXAMPLE = ROOT / "docs" / "examples" / "redis_streams"


class RedisServer:
    def __init__(self, folder):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            self.port = probe.getsockname()[1]
        self.url = f"redis://:{PASSWORD}@127.0.0.1:{self.port}"
        self.client = redis.Redis.from_url(self.url, decode_responses=True, protocol=2)
        self._folder = folder

    def start(self):
        options = ["--bind", "127.0.0.1", "--port", str(self.port), "--requirepass", PASSWORD, "--save", ""]
        self._process = subprocess.Popen(["redis-server", *options], cwd=self._folder, stdout=subprocess.DEVNULL)
        deadline = time.monotonic() + PATIENCE_S
        while not self._answers():
            assert self._process.poll() is None and time.monotonic() < deadline, "redis-server did not start"
            time.sleep(0.02)

    def stop(self):
        self.client.close()
        self._process.kill()
        self._process.wait()

    def _answers(self):
        try:
            return self.client.ping()
        except redis.RedisError:
            return False


@pytest.fixture
def server(tmp_path):
    server = RedisServer(tmp_path)
    server.start()
    yield server
    server.stop()


def fill(client):
    """Add ten entries, read four and acknowledge one."""
    for number in range(1, 11):
        client.xadd("tasks", {"number": number, "api_key": "key-123456", "note": f"use {PASSWORD}"}, id=f"{number}-0")
    client.xgroup_create("tasks", "workers", id="0")
    client.xreadgroup("workers", "alice", {"tasks": ">"}, count=4)
    client.xack("tasks", "workers", "1-0")


def watch(url, *, workers=0, **options):
    return served("watch-redis", {"workers": workers}, RedisSource(url, Redactor(), **options))


def calls_by_command(client):
    return {name.removeprefix("cmdstat_"): stats["calls"] for name, stats in client.info("commandstats").items()}


async def test_watching_consumes_and_changes_nothing(server):
    client = server.client
    fill(client)
    client.set("plain", "not a stream")
    before = client.dump("tasks"), client.info("persistence")["rdb_changes_since_last_save"]
    client.config_resetstat()
    async with watch(server.url) as run:
        await until(lambda: calls_by_command(client).get("xpending", 0) >= 3)
    assert run.sim.result_tables()["groups"] == [
        {"stream": "tasks", "group": "workers", "lag": 6, "pending": 3, "consumers": {"alice": 3}}
    ]
    assert [row["id"] for row in run.sim.result_tables()["pending"]] == ["2-0", "3-0", "4-0"]
    used = {name.partition("|")[0] for name in calls_by_command(client)}
    assert used - {"auth", "client", "config", "hello", "info"} == {"scan", "xinfo", "xpending", "xrevrange"}
    assert (client.dump("tasks"), client.info("persistence")["rdb_changes_since_last_save"]) == before


class Polled:
    """Polls the stream `q` and its group `g` only when the test says so."""

    def __init__(self, server):
        self.client = server.client
        self.sim = new_sim("watch-redis")
        self.reader, self._tracker = StreamReader(server.url), ChangeTracker(Redactor())
        self.client.xgroup_create("q", "g", id="0", mkstream=True)

    async def run(self, script):
        """Run the steps of `script`: Redis commands, and `poll`, `add N`, `read` and `work` (read and acknowledge)."""
        for step in script.split("; "):
            match step.split():
                case ["poll"]:
                    feed(self.sim, self._tracker.commands(await self.reader.poll()))
                case ["add", count, *options]:
                    for _ in range(int(count)):
                        self.client.execute_command("XADD", "q", *options, "1-*", "a", "b")
                case ["read" | "work" as verb, *count]:
                    [(_, entries)] = self.client.xreadgroup("g", "c", {"q": ">"}, *map(int, count))
                    if verb == "work":
                        self.client.xack("q", "g", *[entry for entry, _ in entries])
                case command:
                    self.client.execute_command(*command)


@pytest.mark.parametrize(
    ("script", "acknowledged", "removed", "unknown"),
    [
        ("add 10; poll; poll; XTRIM q MAXLEN 2; poll; work", 2, 8, 0),
        ("add 10; poll; poll; XTRIM q MAXLEN 2; work", 2, 0, 8),
        ("add 10; poll; work; poll; XTRIM q MAXLEN 2", 10, 0, 0),
        ("add 10; poll; work 3; poll; XTRIM q MINID 1-5; poll; work; poll; XTRIM q MAXLEN 0", 8, 2, 0),
        ("add 10; poll; XTRIM q MAXLEN 0; poll; add 1; poll; work", 1, 10, 0),
        ("add 10; poll; XDEL q 1-3 1-6; poll; poll; XDEL q 1-9; poll; work", 7, 3, 0),
        ("add 10; poll; poll; XDEL q 1-3 1-6; work", 8, 0, 2),
        ("add 3; poll; poll; work; XDEL q 1-0 1-1 1-2", 0, 0, 3),
        ("add 3; poll; read; poll; XTRIM q MAXLEN 1; XAUTOCLAIM q g d 0 0; XACK q g 1-2", 1, 0, 2),
        ("poll; add 10 MAXLEN 2; poll; work", 2, 8, 0),
        ("poll; add 10 MAXLEN 2; work", 2, 0, 8),
        ("add 500; poll; work 50; poll; XTRIM q MAXLEN 2; poll; work", 2, 448, 50),
        ("add 3; poll; read; poll; XDEL q 1-1; poll; XAUTOCLAIM q g d 0 0; poll; XACK q g 1-0 1-2", 2, 0, 1),
        ("add 3; poll; read; poll; XGROUP DELCONSUMER q g c", 0, 0, 3),
        ("add 10; poll; work 2; poll; XGROUP SETID q g $", 2, 0, 8),
        ("add 10; XREADGROUP GROUP g c COUNT 3 STREAMS q >; poll; DEL q", 0, 7, 3),
        ("add 10; XREADGROUP GROUP g c COUNT 3 STREAMS q >; poll; XGROUP DESTROY q g", 0, 7, 3),
    ],
)
async def test_trimmed_and_deleted_entries_are_not_acknowledged(server, script, acknowledged, removed, unknown):
    polled = Polled(server)
    await polled.run(f"{script}; poll; poll")
    await polled.reader.close()
    metrics = polled.sim.metrics()
    assert [metrics[name] for name in (*OUTCOMES, "pending")] == [acknowledged, removed, unknown, 0]
    findings = [one.evidence for one in polled.sim.findings() if one.evidence.get("type") == "removed-unread"]
    assert sum(one["count"] for one in findings) == removed and not server_of(polled.sim).pending


@pytest.mark.parametrize(
    ("script", "lags"),
    [
        ("add 499; XGROUP CREATE q other $; work 1; poll; XDEL q 1-250", [497]),
        ("add 50; work 1; poll; XTRIM q MAXLEN 1; poll; work", [0]),
        ("add 50; work 1; XTRIM q MAXLEN 10; work 1; add 100; work 50", [59]),
        ("add 20; work 1; XTRIM q MAXLEN 10; work 1; add 1100; work 50", [1059, None]),
        ("add 1200; XGROUP CREATE q other $; work 1; poll; XDEL q 1-250", [None]),
    ],
)
async def test_the_lag_is_true_or_unknown(server, script, lags):
    polled = Polled(server)
    await polled.run(f"{script}; poll")
    await polled.reader.close()
    assert polled.sim.metrics()["lag"] in lags


@pytest.mark.parametrize("seed", range(5))
async def test_random_traffic_is_accounted_for_and_no_outcome_is_overstated(server, seed):
    polled, client, rng = Polled(server), server.client, random.Random(seed)
    added, delivered, acknowledged = 0, set(), 0
    await polled.run("poll")
    for _ in range(60):
        for action in rng.choices(["add", "read", "ack", "trim", "delete"], [4, 4, 3, 1, 1], k=rng.randint(1, 5)):
            if action == "add":
                await polled.run(f"add {(count := rng.choice([1, 3, 10]))}")
                added += count
            elif action == "read":
                for _, entries in client.xreadgroup("g", "c", {"q": ">"}, rng.randint(1, 8)):
                    delivered.update(entry for entry, _ in entries)
            elif action == "ack":
                acknowledged += client.xack("q", "g", "0-1", *delivered)
            elif action == "trim":
                client.xtrim("q", rng.randrange(20), approximate=False)
            else:
                client.xdel("q", f"1-{added - rng.randint(0, min(added, 20))}")
        await polled.run("poll")
        metrics, position = polled.sim.metrics(), client.xinfo_groups("q")[0]["last-delivered-id"]
        assert metrics["lag"] == len(client.xrange("q", f"({position}"))
        assert metrics["acknowledged"] <= acknowledged
        assert metrics["removed_unread"] <= added - len(delivered) - metrics["lag"]
        assert sum(metrics[name] for name in (*OUTCOMES, "pending", "lag")) == added
    await polled.reader.close()


async def test_groups_beyond_the_limit_are_reported_once(server, capsys):
    for number in range(21):
        server.client.xgroup_create("q", f"g{number:02}", mkstream=True)
    async with watch(server.url) as run:
        await until(lambda: calls_by_command(server.client).get("xpending", 0) >= 60)
    assert capsys.readouterr().err.count("Only the first 20 groups of q") == 1
    assert [spot["kind"] for spot in run.sim.result_tables()["blind_spots"]] == ["skipped-groups"]
    assert sum("first 20 groups" in command for command in run.sim.commands) == 1


@pytest.mark.parametrize("omits_stderr", [False, True])
async def test_the_last_output_of_a_worker_has_no_generated_word_or_is_left_out(server, omits_stderr):
    program = ["sh", "-c", "echo refused Aa1Kq81x7Kd02mPv >&2"]
    async with watch(server.url, workers=1, program=program, omits_stderr=omits_stderr) as run:
        await until(lambda: run.sim.lifecycle.is_down(0))
    for text in (run.sim.commands[-1], str(dict(run.source.standard_error()))):
        assert "Aa1K" not in text and ("refused [redacted-" in text) != omits_stderr


def add_keys(client, count):
    for start in range(0, count, 10_000):
        client.mset(dict.fromkeys(range(start, start + 10_000), ""))


async def test_the_first_poll_finds_every_stream_among_many_keys(server):
    add_keys(server.client, 300_000)
    for number in range(10):
        server.client.xadd(f"s{number}", {"a": 1})
    reader = StreamReader(server.url)
    assert len(await reader.poll()) == 10
    await reader.close()


async def test_a_longer_search_suggests_naming_the_streams(server, monkeypatch, capsys):
    monkeypatch.setattr("app.runs.real_programs.watch.redis_streams.reader.FIRST_SCAN_STEPS", 2)
    add_keys(server.client, 10_000)
    async with watch(server.url) as run:
        await until(lambda: any("is complete" in command for command in run.sim.commands))
    assert capsys.readouterr().err.count("--stream KEY") == 1


async def test_a_read_only_user_can_watch_chosen_streams(server):
    fill(server.client)
    server.client.xadd("other", {"a": 1})
    server.client.execute_command("ACL", "SETUSER", "viewer", "on", ">pw", "~*", "+@read")
    async with watch(f"redis://viewer:pw@127.0.0.1:{server.port}", keys=[b"tasks", b"later"]) as run:
        server.client.xadd("later", {"a": 1})
        await until(lambda: list(server_of(run.sim).streams) == ["tasks", "later"])
        server.client.delete("tasks")
        await until(lambda: list(server_of(run.sim).streams) == ["later"])


@pytest.mark.parametrize("ending", [signal.SIGTERM, signal.SIGINT])
def test_a_recording_has_no_credentials_and_verifies_without_the_server(server, capsys, tmp_path, ending):
    fill(server.client)
    recording = tmp_path / "run.swarm"
    with watching("redis", server.url, "--record", str(recording)) as (process, announcement):
        result = result_after(process, ending)
    server.stop()
    text = announcement + str(result) + recording.read_text(encoding="utf-8")
    assert result["metrics"]["lag"] == 6 and "api_key" in text
    assert PASSWORD not in text and "key-123456" not in text
    verified = command_output(capsys, "replay", str(recording), "--verify")
    assert "is complete and was not changed" in verified and f"up to event {result['events']:,} " in verified


def test_connection_errors_name_the_cause_and_leave_no_recording(server, capsys, tmp_path):
    def error(url):
        return command_error(capsys, "watch", "redis", url, "--record", str(tmp_path / "run.swarm"))

    address = f"127.0.0.1:{server.port}"
    expected = f"cannot watch Redis at {address}: it rejected the user name or the password; check them in the URL"
    assert error(f"redis://:wrong@{address}") == expected
    assert "it needs a password" in error(f"redis://{address}")
    assert "DB index is out of range" in error(f"{server.url}/99")
    server.stop()
    assert error(server.url).endswith("connection refused; check that the server is running")


async def test_a_server_that_goes_away_is_reported_and_watched_again(server, capsys):
    fill(server.client)
    async with watch(server.url) as run:
        server.stop()
        await until(lambda: not server_of(run.sim).is_connected)
        assert f"lost the connection to Redis at 127.0.0.1:{server.port}" in capsys.readouterr().err
        assert not run.sim.invariants()[1]["holds"]
        server.start()
        server.client.xadd("tasks", {"a": 1}, id="1-0")
        await until(lambda: run.sim.metrics()["entries"] == 1)
    assert run.sim.metrics()["pending"] == 0 and run.sim.invariants()[1]["holds"]


async def test_the_example_reclaims_the_entry_of_a_dead_worker(server):
    # w1 never finishes a task, so it is certain to hold one when it crashes. w2 waits until then.
    start = f'[ $SWARMSCOPE_WORKER = w1 ] && work=600 || work=0; exec "$0" "{EXAMPLE}/worker.py" --work $work "$@"'
    program = ["sh", "-c", start, sys.executable, "--reclaim-after", "0.3"]
    orchestrator = [sys.executable, EXAMPLE / "orchestrator.py", server.url, "--tasks", "5", "--rate", "100"]
    async with watch(server.url, workers=2, program=program) as run:
        run.apply(parse("crash w2"))
        process = await asyncio.create_subprocess_exec(*orchestrator, stdout=subprocess.PIPE)
        try:
            await until(lambda: server_of(run.sim).pending)
            run.apply(parse("crash w1"))
            run.apply(parse("restart w2"))
            output, _ = await asyncio.wait_for(process.communicate(), PATIENCE_S)
        finally:
            if process.returncode is None:
                process.kill()
        await until(lambda: server_of(run.sim).streams["tasks"].groups["workers"].consumers == {"w1": 0, "w2": 0})
    assert output == b"All 5 tasks have a result.\n"
    assert {fields["worker"] for _, fields in server.client.xrange("results")} == {"w2"}
    assert not server_of(run.sim).pending


async def test_a_claim_is_shown(server):
    fill(server.client)
    async with watch(server.url) as run:
        server.client.xautoclaim("tasks", "workers", "bob", 0, count=1)
        await until(lambda: run.sim.metrics()["reclaimed"] == 1)
    assert run.sim.result_tables()["groups"][0]["consumers"] == {"alice": 2, "bob": 1}


async def test_workers_freeze_thaw_and_exit_and_their_output_is_redacted(server):
    async with watch(server.url, workers=1, program=["sh", "-c", 'echo $$; echo "$REDIS_URL"; exec sleep 600']) as run:
        logs = run.source.standard_error()
        await until(lambda: len(logs.get("w1", ())) == 2)
        pid = int(logs["w1"][0])
        assert logs["w1"][1] == f"redis://[redacted]@127.0.0.1:{server.port}"
        for command, status in (("freeze w1", "stopped"), ("thaw w1", "running")):
            run.apply(parse(command))
            await until(lambda status=status: status_of(pid) == status)
        psutil.Process(pid).terminate()
        await until(lambda: run.sim.lifecycle.is_down(0))
    assert "was killed by signal 15" in run.sim.commands[-1] and PASSWORD not in run.sim.commands[-1]


@pytest.mark.parametrize(("workers", "expected"), [(0, []), (1, ["Crash", "Restart", "Stderr"])])
async def test_the_footer_offers_only_the_keys_that_work(server, workers, expected):
    source = RedisSource(server.url, Redactor(), program=["sleep", "600"] if workers else ())
    run = launch_real_time("watch-redis", {"workers": workers}, 0, (), source, is_headless=False)
    app = SwarmscopeApp(Session("watch-redis", {"workers": workers}, 0, real_time=run))
    async with app.run_test(size=(200, 40)):
        await until(lambda: run.sim.commands and "Quit" in screen_text(app))
        footer = screen_text(app).splitlines()[-1]
        labels = ("Crash", "Restart", "Partition", "Heal", "Links", "Byzantine", "Reset", "Stderr")
        assert [label for label in labels if label in footer] == expected
        assert ("crash" in app.screen.unavailable_actions) == (not workers)
        app.screen.selection.mark_agent(run.sim.ids["producer"])
        assert "crash" in app.screen.unavailable_actions
    assert not app.errors and run.error is None


async def test_no_worker_is_left_after_kill_9(server, tmp_path):
    (tmp_path / "faults.txt").write_text("at 0.1s freeze w2", encoding="utf-8")
    options = ("--script", str(tmp_path / "faults.txt"), "--workers", "2", "--", "sleep", "600")
    with watching("redis", server.url, *options) as (process, _):
        children = psutil.Process(process.pid).children
        await until(lambda: len(children(True)) == 4 and "stopped" in [status_of(one.pid) for one in children(True)])
        descendants = children(True)
        process.kill()
    await until(lambda: all(status_of(one.pid) == "gone" for one in descendants))
