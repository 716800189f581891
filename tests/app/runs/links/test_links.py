"""Links: what they hold, what they refuse, and how they open."""

import builtins
import re
import shlex
import socket
import zlib
from base64 import urlsafe_b64encode
from pathlib import Path

import pytest

from app.base.storage import link_address as address
from app.base.storage.link_address import LinkError, pack, unpack
from app.entry.commandline.cli import main
from app.runs.links.fragment import write_fragment
from app.runs.links.reader import read_link
from app.runs.links.writer import write_link, write_link_to_recording
from app.runs.live.launch import start_session
from app.runs.live.replays import ensure_checked, open_replay_session
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.session import Session, experiment_session
from app.ui.application import SwarmscopeApp
from app.ui.screens.replay_check import ReplayCheckDialog
from app.ui.settings.settings import Settings, read_settings
from engine.base.duration import NEVER, SECOND
from engine.base.errors import SwarmscopeError
from engine.declarations.params import named_values, read_params
from scenarios.launch import read_script
from scenarios.presets import presets_of, with_preset
from scenarios.registry import find, names
from tests.support.app import live, open_application, press, screen_text, settle, toasts, until
from tests.support.cli import command_error, command_output
from tests.support.paths import ROOT
from tests.support.stories import open_demo

SITE = "https://example.org/ds/"


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def give(driver, command):
    driver.apply(read_script(command, type(driver.runs.scenario))[0])


def run_for(driver, events):
    driver.history.advance(NEVER, events)
    driver.runs.follow()


def link_to(driver, session):
    return write_link(SITE, session.scenario, session.params, driver.runs)


def open_link(link, own={}):  # noqa: B006
    session = ensure_checked(read_link(link, own))
    driver = start_session(session)
    while driver.is_seeking:
        driver._continue_seek(1)
        driver.runs.follow()
    return session, driver


def positions(driver):
    return [(one.sim.events, one.sim.now, one.sim.digest) for one in driver.runs.histories]


def raft_link(events=300):
    session = Session("raft", {"servers": "3"}, 7)
    driver = start_session(session)
    run_for(driver, events)
    give(driver, "crash s1")
    run_for(driver, 100)
    return link_to(driver, session), driver


def with_text(link, change):
    start, _, data = link.rpartition("/")
    return f"{start}/{pack(change(unpack(data)))}"


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_a_link_opens_paused_at_its_moment(name):
    session = Session(name, with_preset(find(name), "demo", {}), 7)
    driver = start_session(session)
    run_for(driver, 30)
    give(driver, "loss 10%")
    run_for(driver, 60)
    reopened, other = open_link(link_to(driver, session))
    assert positions(other) == positions(driver)
    assert other.paused and reopened.differences is None


@pytest.mark.integration(everywhere=True)
def test_a_link_holds_only_the_current_branch_with_its_later_commands():
    _, driver = raft_link()
    session = Session("raft", {"servers": "3"}, 7)
    driver.go_to(350)
    give(driver, "crash s2")
    run_for(driver, 20)
    give(driver, "restart s1")
    run_for(driver, 200)
    end = positions(driver)
    driver.go_to(360)
    _, other = open_link(link_to(driver, session))
    assert positions(other) == positions(driver) and len(other.history.tree.branches) == 1
    other.go_to(end[0][0])
    assert positions(other) == end and len(other.sim.commands) == 3


@pytest.mark.integration(everywhere=True)
def test_commands_keep_their_times_in_a_release_with_other_events():
    link, driver = raft_link()
    text = unpack(link.rpartition("/")[2])
    assert re.search(r"digest 300 \S+ \w+\nat event 300 crash s1\n", text)
    session, other = open_link(with_text(link, lambda text: text.replace("servers=3", "servers=5")))
    assert "differs from the recorded run" in session.differences.describe()[0]
    assert other.sim.now == driver.sim.now


@pytest.mark.integration(everywhere=True)
@pytest.mark.uses("finality")
def test_the_links_of_this_release_keep_opening(capsys):
    links = (Path(__file__).parent / "version_1.txt").read_text().split()
    assert len(links) == 3
    for link in links:
        assert "is complete and was not changed" in command_output(capsys, "replay", link, "--verify")


def test_a_name_opens_the_demo_and_values_change_it():
    demo = with_preset(find("raft"), "demo", {})
    assert read_link(f"{SITE}#raft") == Session("raft", demo)
    assert read_link("#Raft?seed=7&servers=3") == Session("raft", {**demo, "servers": "3"}, 7)
    assert read_link("#gossip?loss=10%25").params["loss"] == read_link("#gossip?loss=10%").params["loss"] == "10%"
    assert read_link("#gossip?tutorial=first").tutorial == "first"


@pytest.mark.parametrize(
    ("fragment", "message"),
    [
        ("", "names no scenario"),
        ("rafr", "did you mean 'raft'"),
        ("mine.py", "there is no scenario 'mine.py'"),
        ("..%2Fmine.py", "there is no scenario '../mine.py'"),
        ("node", "a link cannot start real programs"),
        ("watch-http", "run: swarmscope watch"),
        ("raft?seed=-1", "is not a valid seed"),
        ("raft?servers=many", "servers=many is invalid"),
        ("raft?server=3", "did you mean servers"),
        ("raft?servers=3&servers=5", "sets 'servers' twice"),
        ("gossip?tutorial=frist", "did you mean 'first'"),
        ("gossip?experiment=none", "has no experiment 'none'"),
        ("gossip?tutorial=first&experiment=first", "both a tutorial and an experiment"),
        ("election/1/abc", "or with --scenario FILE"),
        ("gossip?preset=none", "has no preset"),
        ("raft/2/abc", "upgrade Swarmscope"),
        ("raft/1/hello-world", "damaged"),
        ("raft?x=" + "1" * 32_000, "the limit is 32,000"),
    ],
    ids=lambda value: value[:30],
)
def test_an_invalid_link_is_explained(capsys, fragment, message):
    Path("mine.py").write_text("raise SystemExit('the file ran')")
    assert message in command_error(capsys, "replay", f"{SITE}#{fragment}")


@pytest.mark.parametrize(
    "values",
    [
        "gossip?topology=secret.json",
        "workflow?definition=secret.json",
        "workflow?input=secret.json",
        'workflow?definition={"Resources":{"M":{"Type":"AWS::Serverless::StateMachine",'
        '"Properties":{"DefinitionUri":"secret.json"}}}}',
        "voting?profile=secret.json",
        "streams?schema=secret.json",
        "knowledge?dataset=secret.json",
        "scheduling?tasks=secret.json",
        "scaling?arrivals=trace&trace=secret.json",
    ],
)
def test_a_link_cannot_name_a_file(monkeypatch, values):
    Path("secret.json").write_text("{}")
    find(values.partition("?")[0])
    touched = []
    for owner, name in ((Path, "stat"), (Path, "open"), (builtins, "open")):
        real = getattr(owner, name)
        monkeypatch.setattr(owner, name, lambda path, *a, real=real, **k: touched.append(path) or real(path, *a, **k))
    with pytest.raises(SwarmscopeError, match="a link may not"):
        read_link(f"#{values}")
    assert not [path for path in touched if "secret" in str(path)]


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("scenario raft", "scenario ./mine.py", "holds a run of './mine.py'"),
        ("topology=mesh", "topology=secret.json", "a link may not"),
        ("seed 7\n", f"seed 7\ninput topology 2 {'0' * 64} at secret.json\n", "no file"),
        ("\nend ", "\ndigest ", "one complete branch"),
    ],
)
def test_the_recording_in_a_link_cannot_name_code_or_a_file(old, new, message):
    with pytest.raises(SwarmscopeError, match=message):
        read_link(with_text(raft_link()[0], lambda text: text.replace(old, new)))


def test_every_truncation_is_reported():
    link = raft_link()[0]
    for length in range(link.index("#raft/") + len("#raft/"), len(link.removesuffix("A"))):
        with pytest.raises(LinkError, match="truncated"):
            read_link(link[:length])


def test_a_link_survives_mail_programs():
    link = raft_link()[0]
    for changed in (f"{link}.", f"{link})", f" {link}\n", f"{link[:70]}\r\n{link[70:]}", f"{link}?utm_source=mail"):
        assert read_link(changed) == read_link(link)


@pytest.mark.integration(everywhere=True)
def test_no_link_ends_in_punctuation():
    texts = [f"seed {number}\n" for number in range(3000)]
    assert any(re.search("[_-]A$", pack(text)) for text in texts)
    assert all(pack(text)[-1].isalnum() and unpack(pack(text)) == text for text in texts)
    session = Session("workflow", with_preset(find("workflow"), "demo", {"input": '{"a": "b&c #+%"}'}), 1)
    assert read_link("#" + write_fragment(session, find("workflow"))) == session
    session = Session("raft", with_preset(find("raft"), "demo", {"loss": "1."}), 1)
    assert write_fragment(session, find("raft")) == "raft?seed=1&loss=1%2E"


@pytest.mark.parametrize("fragment", ["pow?seed=7", "raft?seed=7&servers=3", "gossip?tutorial=first&seed=3&agents=9"])
def test_a_fragment_names_only_what_differs_from_the_demo_or_the_tutorial(fragment):
    session = read_link(f"#{fragment}")
    assert write_fragment(session, find(session.scenario)) == fragment


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_a_fragment_starts_the_same_run(name):
    kind = find(name)
    defaults = named_values(read_params(kind.Params, {}))
    sessions = [Session(name, params, 5) for params in ({}, defaults, *presets_of(kind).values())]
    sessions += [experiment_session(name, kind, experiment, seed=5) for experiment in kind.experiments]
    for session in sessions:
        linked = read_link(f"{SITE}#{write_fragment(session, kind)}")
        assert read_params(kind.Params, linked.params) == read_params(kind.Params, session.params)
        assert (linked.seed, linked.script, linked.tutorial) == (5, session.script, session.tutorial)


def test_a_fragment_leaves_out_the_parameters_of_real_programs():
    session = Session("watch-http", {"server": "https://intranet.example.org/mcp"}, 0)
    assert write_fragment(session, find("watch-http")) == "watch-http"


@pytest.mark.integration(everywhere=True)
def test_a_large_run_is_refused_after_decompression():
    data = urlsafe_b64encode(zlib.compress(b"\n" * 20_000_000)).decode()
    with pytest.raises(LinkError, match="limit of 1,000,000 bytes"):
        read_link(f"#raft/1/{data}")


def test_no_link_is_written_that_cannot_be_read(monkeypatch):
    monkeypatch.setattr(address, "MAX_RECORDING_BYTES", 100)
    with pytest.raises(LinkError, match="share its recording"):
        raft_link()


@pytest.mark.integration(everywhere=True)
def test_a_recording_becomes_a_link_that_verifies_without_the_network(capsys, monkeypatch):
    Path("faults.txt").write_text("at 1s crash s1\nat 2s restart s1\n")
    command_output(
        capsys, "run", "raft", "--seed", "3", "--until", "3", "--script", "faults.txt", "--record", "run.swarm"
    )
    digest = Path("run.swarm").read_text().split()[-1]
    link = command_output(capsys, "link", "run.swarm", "--site", f"{SITE}#pow").strip()
    assert link.startswith(f"{SITE}#raft/1/") and open_link(link)[1].sim.digest == digest
    _, early = open_link(command_output(capsys, "link", "run.swarm", "--site", SITE, "--at", "1.5s").strip())
    assert early.sim.now == 1.5 * SECOND and [str(one) for one in early.future_commands()] == ["at 2s restart s1"]
    early.go_to_time(3 * SECOND)
    assert early.sim.digest == digest
    monkeypatch.delattr(socket, "socket")
    assert "at 2s restart s1" in command_output(capsys, "replay", link, "--verify")
    assert main(["replay", with_text(link, lambda text: text.replace("seed 3", "seed 4")), "--verify"]) == 1
    assert "the link is not verified" in capsys.readouterr().out
    assert "no digest to verify" in command_error(capsys, "replay", f"{SITE}#raft", "--verify")
    assert "--site" in command_error(capsys, "link", "run.swarm")
    assert "not the address of a site" in command_error(capsys, "link", "run.swarm", "--site", "example.org")
    assert "after the end" in command_error(capsys, "link", "run.swarm", "--site", SITE, "--at", "9")


def test_a_run_with_an_input_file_gets_no_link(capsys):
    Path("ring.edgelist").write_text("a b\nb c\nc a\n")
    command_output(capsys, "run", "gossip", "-p", "topology=ring.edgelist", "--until", "1", "--record", "run.swarm")
    assert "share its recording" in command_error(capsys, "link", "run.swarm", "--site", SITE)


def test_only_a_site_that_includes_a_scenario_opens_its_links():
    Path("mine.py").write_text(
        "from scenarios.registry import find\nclass Mine(find('gossip')):\n    name = 'mine'\n    title = 'Mine'\n"
    )
    session = Session("./mine.py", {}, 1)
    driver = start_session(session)
    run_for(driver, 50)
    link = link_to(driver, session)
    assert "mine.py" not in link + unpack(link.rpartition("/")[2])
    assert positions(open_link(link, {"mine": "./mine.py"})[1]) == positions(driver)
    with pytest.raises(LinkError, match="there is no scenario 'mine'"):
        read_link(link)


@pytest.mark.integration(everywhere=True)
def test_a_link_to_a_custom_scenario_verifies_with_the_file_that_the_user_names(capsys):
    source = (ROOT / "docs" / "examples" / "election.py").read_text(encoding="utf-8")
    for file in ("student.py", "teacher.py"):
        Path(file).write_text(source, encoding="utf-8")
    Path("other.py").write_text(source.replace('name = "election"', 'name = "other"'), encoding="utf-8")
    command_output(capsys, "run", "student.py", "--until", "2", "--record", "run.swarm")
    link = command_output(capsys, "link", "run.swarm", "--site", SITE, "--scenario", "student.py").strip()
    verify = ["replay", link, "--verify", "--scenario"]
    assert "is complete and was not changed" in command_output(capsys, *verify, "teacher.py")
    assert "other.py defines 'other'" in command_error(capsys, *verify, "other.py")
    assert "missing.py" in command_error(capsys, *verify, "missing.py")
    assert "--scenario FILE" in command_error(capsys, *verify[:-1])
    assert "remove --scenario" in command_error(
        capsys, "replay", raft_link()[0], "--verify", "--scenario", "teacher.py"
    )
    verify[1] = with_text(link, lambda text: text.replace("seed 0", "seed 1"))
    assert main([*verify, "teacher.py"]) == 1


def test_link_reports_a_mistake_in_the_settings_that_should_name_the_site(monkeypatch, capsys):
    Path("settings.toml").write_text(f"[links]\nsite = {SITE}\n")
    monkeypatch.setattr("app.base.config.settings_file.settings_file", lambda: Path("settings.toml"))
    assert main(["link", "run.swarm"]) == 2
    assert "settings.toml, line 2" in capsys.readouterr().err


def test_the_site_comes_from_the_settings():
    Path("settings.toml").write_text(f'[links]\nsite = "{SITE}"\n')
    assert read_settings(Path("settings.toml")) == Settings(site=SITE)
    Path("settings.toml").write_text('[links]\nsite = "javascript:alert(1)"\n')
    settings = read_settings(Path("settings.toml"))
    assert not settings.site and "line 2" in settings.warnings[0]


@pytest.mark.integration
async def test_key_link_copies_a_link_that_opens_paused():
    app = SwarmscopeApp(Session("raft", {}, 7, paused=True), settings=Settings())
    async with open_application(app) as pilot:
        app.site = SITE
        run_for(live(app).driver, 200)
        await press(pilot, "c", "Y")
        first = live(app)
        assert app.open_link(app.clipboard, {})
        await until(pilot, lambda: app.screen is not first and isinstance(app.screen, type(first)))
        await until(pilot, lambda: app.screen.is_mounted and not live(app).driver.is_seeking)
        await settle(pilot)
        assert positions(live(app).driver) == positions(first.driver) and "PAUSED" in screen_text(app)
        await press(pilot, "R")
        assert live(app).sim.events == 0
        assert not app.open_link("#[b]x[/b]", {})
        await settle(pilot)
        assert "'[b]x['" in toasts(app)[-1]


@pytest.mark.integration
@pytest.mark.parametrize("stated_events", [999_999_999_999, 1_000])
async def test_an_endless_link_shows_progress_and_can_be_cancelled(stated_events):
    endless = with_text(raft_link()[0], lambda text: re.sub(r"\nend \d+ \S+", f"\nend {stated_events} 900h", text))
    app = SwarmscopeApp(settings=Settings())
    async with open_application(app) as pilot:
        app.open_link(endless, {})
        await until(pilot, lambda: app.screen.query("ProgressBar") and app.screen.query_one("ProgressBar").progress)
        await press(pilot, "escape")
        await until(pilot, lambda: not any(worker.node.__class__ is ReplayCheckDialog for worker in app.workers))
        assert not isinstance(app.screen, ReplayCheckDialog)


@pytest.mark.integration
@pytest.mark.parametrize("name", ["raft", "delegation"])
def test_a_recording_gives_the_link_of_its_end_without_a_replay(name):
    session = Session(name, find(name).presets["demo"], 7)
    driver = start_session(session)
    for command in ("loss 10%", f"crash {driver.sim.names[1]}", "loss 30%"):
        run_for(driver, 100)
        give(driver, command)
    driver.undo()
    give(driver, "at 99s restart *")
    run_for(driver, 100)
    LiveRecording(driver, session, pytest.fail).open_recorder("run.swarm").finish()
    replay = open_replay_session("run.swarm").replay
    link = write_link_to_recording(SITE, replay.recording, replay.branch)
    opened_session, opened = open_link(link)
    assert opened_session.differences is None
    assert (positions(opened), opened.future_commands()) == (positions(driver), driver.future_commands())


@pytest.mark.integration
@pytest.mark.parametrize("keys", ["N", "NNN", "NNNN["])
async def test_without_a_site_the_key_copies_a_command_that_opens_the_same_stop(keys, monkeypatch):
    opened = []
    monkeypatch.setattr("app.entry.commandline.recordings._show", lambda _, session, __: opened.append(session) or 0)
    async with open_demo("pbft", 7) as (screen, pilot):
        await press(pilot, *keys, "Y")
        command, shared = shlex.split(screen.app.clipboard), screen.driver
        stop = screen.sim.fault_log.stories.stops[-1]
    assert command[:2] == ["swarmscope", "replay"] and main(command[1:]) == 0
    app = SwarmscopeApp(opened[0], settings=Settings())
    async with open_application(app) as pilot:
        await until(pilot, lambda: not live(app).driver.is_seeking)
        driver = live(app).driver
        assert driver.paused and positions(driver) == positions(shared)
        assert driver.sim.fault_log.stories.stops[-1] == stop
