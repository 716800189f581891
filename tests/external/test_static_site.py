"""The site of `swarmscope site` in headless Chromium. `make release-check` runs the slow tests."""

import json
import re

import pytest

from app.base.storage.link_address import pack, unpack
from app.entry.browser.primitives import NoblePrimitives
from app.runs.export.request import FORMATS
from app.runs.links.reader import read_link
from app.runs.links.writer import write_link
from app.runs.live.launch import start_session
from app.ui.screens.live.dialogs.export_form import FORMAT_LABELS
from engine.base.duration import NEVER
from scenarios.launch import read_script
from scenarios.registry import names
from tests.benchmarks import static_site
from tests.support.browser import SITE_PATH, SiteTab, new_window
from tests.support.paths import ROOT
from tests.support.primitives import CHECKS


def run_with_faults(site, name, events=400):
    """Run a demo here, with `events` events around each fault. Return its link and the digest of each side."""
    session = read_link(f"#{name}?seed=7")
    driver = start_session(session)
    agent = driver.sim.agents[0 if name == "scaling" else 1].name  # A crashed worker would be replaced.
    for fault in ("crash {0}", "restart *", "partition {0} | *", "heal", "loss 10%", ""):
        driver.history.advance(NEVER, events)
        driver.runs.follow()
        for command in read_script(fault.format(agent), type(driver.runs.scenario)):
            driver.apply(command)
    digests = [history.sim.digest for history in driver.runs.histories]
    return write_link(site, name, session.params, driver.runs), digests


def with_end(link, replacement):
    """Return `link` with another `end` line. The groups are the events, the time and the digest."""
    start, _, data = link.rpartition("/")
    return f"{start}/" + pack(re.sub(r"(?m)^end (\S+) (\S+) (\S+)", replacement, unpack(data)))


def test_a_visitor_partitions_a_run_and_shares_it_as_a_link(window, site, tmp_path, run_cli):
    tab = SiteTab(window, site)
    tab.wait_for("Proof of work")
    tab.press("3", until="Block tree")
    tab.press("p", until="Partition the network")
    tab.press("Enter", until=r"PARTITIONED 4\|4")
    tab.press("Space", until="PAUSED")
    tab.wait_for(r"since the partition.* this run +no fault")  # the summary needs the control run
    link = tab.copy_link()
    moment = re.search(r"time [\d.]+s", tab.text)[0]
    assert link.startswith(f"{site}#pow/1/")
    run_cli(f"replay '{link}' --verify")

    other = SiteTab(window, link)
    other.wait_for(rf"{moment} +‖ PAUSED.*\n PARTITIONED 4\|4")
    assert other.copy_link() == link
    assert other.page.evaluate("location.href") == link
    other.click("miner-6 B", until="▌ miner-6")
    other.press("c", until="miner-6 crashed")
    other.wait_until(lambda: other.page.evaluate("location.hash").startswith("#pow?seed="))
    other.press("s", until="Save the run")
    recording = other.download(tmp_path)
    assert "crash miner-6" in recording.read_text(encoding="utf-8")
    run_cli(f"replay {recording} --verify")

    assert any(url.endswith("start.bin") for url in tab.urls), "the worker's requests are observed"
    assert [url for url in tab.urls + other.urls if not url.startswith(site)] == []
    assert tab.errors + other.errors == []


def test_the_primitives_match_the_rfcs(window, site, web_root):
    script = f"{site}{next((web_root / SITE_PATH).glob('swarmscope-*')).name}/primitives.js"
    page = window.new_page()
    page.goto(script)
    call = "async values => (await import(location.href)).callPrimitive(...values)"
    for check in CHECKS:
        check(NoblePrimitives(lambda *values: page.evaluate(call, list(values))))


def test_the_site_has_the_licences(web_root):
    text = (web_root / SITE_PATH / "licences.txt").read_text(encoding="utf-8")
    _, *parts = re.split(r"(?m)^(Python|pyodide|@xterm/xterm|textual|DejaVu)\b.*\n=+$", text)
    licences = dict(zip(parts[::2], parts[1::2], strict=True))
    assert "PYTHON SOFTWARE FOUNDATION LICENSE" in licences["Python"]
    assert "Mozilla Public License Version 2.0" in licences["pyodide"]
    assert "The xterm.js authors" in licences["@xterm/xterm"]
    assert "Bitstream" in licences["DejaVu"] and "MIT" in licences["textual"]


@pytest.fixture(scope="class")
def tab(browser, site):
    with new_window(browser) as window:
        yield SiteTab(window, site)


@pytest.mark.slow
class TestEveryScenario:
    """These tests share one tab."""

    @pytest.mark.parametrize("name", names())
    def test_a_run_with_faults_has_the_digest_of_the_terminal(self, tab, site, name, tmp_path, run_cli):
        link, digests = run_with_faults(site, name)
        tab.wait_for("q Quit")
        tab.follow(link, until=rf"\A.* {name} .*PAUSED")
        tab.wait_until(lambda: tab.copy_link() == link)  # The browser computes the digests of a link that it writes.
        tab.press("s", until="Save the run")
        recording = tab.download(tmp_path)
        assert all(digest in recording.read_text(encoding="utf-8") for digest in digests)
        run_cli(f"replay {recording} --verify")


def test_a_chosen_theme_is_stored(window, site):
    tab = SiteTab(window, site)
    tab.wait_for("Proof of work")
    tab.press("Control+p", until="Search for commands")
    tab.press(*"theme", until=r"(?s)\A(?!.*Run Auction).*Theme")
    tab.press("Enter", until="Search for themes")
    tab.press(*"nord", until=r"(?s)\A(?!.*catppuccin).*nord.*nord")
    tab.press("Enter")
    tab.wait_until(lambda: any(file.endswith("settings.toml") for file in tab.stored_files()))
    assert tab.errors == []


@pytest.mark.slow
def test_a_tutorial_and_a_dropped_recording_survive_a_reload(window, site, tmp_path, run_cli):
    run_cli(f"run raft --seed 41 --until 1 --record {tmp_path}/raft.swarm")
    tab = SiteTab(window, site)
    tab.wait_for("Proof of work")
    tab.drop(ROOT / "LICENSE", until="is not a recording")
    tab.drop(tmp_path / "raft.swarm", until="raft .* seed 41")
    tab.follow("#gossip?tutorial=first", until="1 of 6")
    tab.press("T", until="T  next|2 of 6")
    tab.wait_until(lambda: any(file.endswith("bookmarks.json") for file in tab.stored_files()))
    tab.page.reload()
    tab.wait_for("2 of 6")
    tab.press("m", until="Saved runs")
    tab.click("Saved runs", until="Raft, seed 41")
    tab.press("/", *"raft")
    tab.wait_until(lambda: "Search raft" in tab.text and not re.search("(?<!Return to )Gossip", tab.text))
    tab.press("Enter", until="raft .* seed 41")


@pytest.mark.slow
def test_the_application_runs_without_storage(window, site):
    def refuse_storage(route):
        refusal = 'indexedDB.open = () => { throw new DOMException("", "SecurityError"); };'
        route.fulfill(body=refusal + route.fetch().text(), content_type="text/javascript")

    window.route("**/storage.js", refuse_storage)
    tab = SiteTab(window, f"{site}#raft?seed=7&servers=3")
    tab.wait_for(r"(?s)raft · 5 agents.*The browser refused to store data")
    tab.press("c", until=r"✕ \S+ crashed")


@pytest.mark.slow
def test_rewinding_branches_help_and_resizing(window, site):
    tab = SiteTab(window, f"{site}#election?seed=7")
    tab.wait_for(r"election .* time (?!0\.00s)[\d.]+s")
    tab.press("Space", "Home", until=r"time 0\.00s")
    tab.press("c", until="▸2 ╰")
    tab.press("x", until="▸1 ├")
    tab.press("?", until="│ Leader election")
    tab.press("Escape", until="q Quit")
    tab.page.set_viewport_size({"width": 600, "height": 360})
    tab.wait_until(lambda: tab.size[1] < 30 and "election" in tab.text.splitlines()[0] and "? Help" in tab.text)
    tab.press("m", until="THIS SITE")
    tab.press("q")
    tab.page.wait_for_selector("#ended")
    assert (tab.page.inner_text("#ended pre"), tab.errors) == ("", [])


@pytest.mark.slow
def test_every_offered_export_downloads(window, site, tmp_path):
    link, _ = run_with_faults(site, "gossip", events=10)
    tab = SiteTab(window, link)
    tab.wait_for("PAUSED")
    for name in reversed([name for name in FORMAT_LABELS if name not in ("png", "gif")]):
        tab.press("e", until="Export the run")
        tab.click("SVG: scalable picture", until="Perfetto: trace")
        # A program's quick presses of an arrow key can look like a held key, whose repeats may be dropped.
        tab.click(FORMAT_LABELS[name])
        tab.wait_until(lambda: sum(label in tab.text for label in FORMAT_LABELS.values()) == 1)  # the list has closed
        tab.wait_for(rf"file +gossip-7\{FORMATS[name]}")
        tab.click("gossip-7.")
        assert (b"coverage" if name == "csv" else b"a-0") in tab.download(tmp_path).read_bytes()


@pytest.mark.slow
def test_what_the_browser_lacks_names_the_terminal_command(window, site):
    tab = SiteTab(window, site)
    tab.wait_for("Proof of work")
    tab.press("h", until="swarmscope hunt")
    tab.follow("#node", until="swarmscope node")
    tab.follow("#workflow?definition=incident", until=r"(?s)JSONata is not available.*play.*definition=incident")


@pytest.mark.slow
def test_a_truncated_an_endless_and_a_differing_link(window, site):
    link, _ = run_with_faults(site, "raft", events=50)
    tab = SiteTab(window, link[:-20])
    tab.wait_for("the link is truncated")
    tab.follow(with_end(link, r"end \1 900h \3"), until=r"(?s)Checking the recording.*\d%")
    tab.press("Escape")
    tab.wait_until(lambda: "Checking the recording" not in tab.text)
    tab.follow(with_end(link, rf"end \1 \2 {'0' * 32}"), until="differs")


EXPERIMENT_DIGESTS = """
import json
from engine.base.duration import NEVER
from app.runs.live.launch import start_session
from app.runs.live.session import experiment_session
from scenarios.registry import find, names

digests = {}
for name in names():
    for experiment in find(name).experiments:
        try:
            driver = start_session(experiment_session(name, find(name), experiment, experiment.params, 7))
            driver.history.advance(NEVER, 300)
            digests[f"{name} {experiment.name}"] = driver.sim.digest
        except Exception as error:
            digests[f"{name} {experiment.name}"] = repr(error)
json.dumps(digests)
"""


@pytest.mark.slow
def test_every_tutorial_and_experiment_starts_as_in_a_terminal(window, site):
    tab = SiteTab(window, site)
    tab.wait_for("Proof of work")
    run_python = """async (code) => {
        const { startPython } = await import(new URL("python.js", location.href));
        return (await startPython()).pyodide.runPython(code);
    }"""
    in_browser = json.loads(tab.page.workers[0].evaluate(run_python, EXPERIMENT_DIGESTS))
    tab.page.close()
    variables = {}
    exec(EXPERIMENT_DIGESTS, variables)
    assert "JSONata is not available" in in_browser.pop("workflow incident")
    del variables["digests"]["workflow incident"]
    assert in_browser == variables["digests"]
    assert all(digest.isalnum() for digest in in_browser.values())


@pytest.mark.slow
def test_the_benchmark_of_a_demo_reads_the_clock_on_the_screen(window, site):
    tab = SiteTab(window, site)
    tab.wait_for("Proof of work")
    speed, *_, speed_during_crash = static_site.measure_demo(tab, "pbft", seconds=2)
    assert speed.value > 0 and speed_during_crash.value > 0
