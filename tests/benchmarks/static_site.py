"""Measures the static site in Chromium: its start against a minimal Textual app, and its demos against a terminal.

The minimal app has the same page and loader, and is precompiled too. An update is a burst of output. In the browser,
it counts only if the page also draws it.

Course notes with five frames, one of them in view, are compared with notes that have one. The frames are not lazy, so
the browser loads all five. CPU time and memory are those of all processes of a new browser.
"""

import re
import statistics
import time
from collections.abc import Iterator, Sequence
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import psutil
from playwright.sync_api import Browser

from app.entry.site.site import build_site
from app.entry.site.sources import SWARMSCOPE, collect_sources
from engine.base.duration import SECOND, parse_duration
from scenarios.catalog import FEATURED
from scenarios.registry import find
from tests.benchmarks.figures import Figure, interleaved, median_ratio
from tests.benchmarks.terminal import Terminal
from tests.support.browser import SCREEN_TEXT, TERMINAL, SiteTab, chromium, course_notes, new_window, serve_folder

SIZE = (120, 36)
BURST_GAP_S = 0.008
WARM_UP_S = 3
WATCH_PAGE = f"""async (seconds) => {{
    const now = () => performance.now() / 1000;
    const screen = {SCREEN_TEXT};
    const result = {{first: screen(), start: now(), writes: [], draws: 0}};
    const listeners = [
        {TERMINAL}.onWriteParsed(() => result.writes.push(now())),
        {TERMINAL}.onRender(() => result.draws++),
    ];
    await new Promise((resolve) => setTimeout(resolve, 1000 * seconds));
    listeners.forEach((listener) => listener.dispose());
    return {{...result, last: screen(), seconds: now() - result.start}};
}}"""


def build_minimal_site(folder: Path) -> None:
    runtime = f"{SWARMSCOPE}/app/entry/browser"
    replacements = {
        f"{runtime}/main.py": Path(__file__).with_name("minimal_site.py").read_bytes(),
        f"{runtime}/trial.py": b"from app.entry.browser.main import run_trial",
        f"{runtime}/host.py": b"Host = object",  # The real module imports msgspec.
    }
    with patch("app.entry.site.site.collect_sources", lambda *args: collect_sources(*args) | replacements):
        build_site(folder, [], lambda step: None)


def first_visit(browser: Browser, address: str, text: str) -> tuple[float, set[str]]:
    """Return the seconds until a new window shows `text`, and the addresses that it has requested by then."""
    with new_window(browser) as window:
        tab = SiteTab(window, address)
        condition = f"text => ({SCREEN_TEXT})().includes(text) && performance.now()"
        return tab.page.wait_for_function(condition, arg=text, polling=20).json_value() / 1000, set(tab.urls)


def count_bursts(times: Sequence[float]) -> int:
    return sum(later - earlier > BURST_GAP_S for earlier, later in pairwise(times))


def terminal_updates(name: str, seconds: float) -> float:
    """Return the updates per second of a demo in a pseudo-terminal."""
    with Terminal(["-m", "app", "play", name, "--preset", "demo", "--seed", "7"], SIZE) as terminal:
        terminal.wait_for(r"time [\d.,]+s")
        terminal.rest(WARM_UP_S)
        times = [time.perf_counter()]
        while times[-1] < times[0] + seconds:
            terminal.forget()
            times.append(terminal.wait_for("."))
    return count_bursts(times) / (times[-1] - times[0])


def virtual_seconds(screen: str) -> float:
    return parse_duration(re.search(r" time (\S+)", screen)[1]) / SECOND


def relative_speed(name: str, seen: dict) -> float:
    """Return the speed in the result `seen` of WATCH_PAGE, relative to the default speed of the scenario `name`."""
    speed = (virtual_seconds(seen["last"]) - virtual_seconds(seen["first"])) / seen["seconds"]
    return speed / find(name).default_speed


def measure_demo(tab: SiteTab, name: str, seconds: float) -> Iterator[Figure]:
    tab.follow(f"#{name}?seed=7", until=rf"\A.* {name} .* time [\d.,]+s")
    assert tab.size == SIZE, tab.size
    tab.page.wait_for_timeout(1000 * WARM_UP_S)
    seen = tab.page.evaluate(WATCH_PAGE, seconds)
    tab.press("Space", until="PAUSED")
    updates = min(count_bursts(seen["writes"]), seen["draws"]) / seen["seconds"]
    share = updates / terminal_updates(name, seconds)
    # The clock on the screen is rounded, and up to one update old.
    yield Figure(f"{name}: speed, relative to its setting", relative_speed(name, seen), "×", at_least=0.97)
    yield Figure(f"{name}: updates, relative to a terminal", share, "×", at_least=0.667)
    yield Figure(f"{name}: updates", updates, "/s")
    tab.press("c", until="no fault")
    tab.press("Space", until="esc resumes")
    tab.press("Escape")  # The run would wait at each stop of the story.
    seen = tab.page.evaluate(WATCH_PAGE, seconds)
    tab.press("Space", until="PAUSED")
    yield Figure(f"{name}: speed during a crash, with a control run", relative_speed(name, seen), "×", at_least=0.97)


def measure_start(browser: Browser, root: Path, address: str, repetitions: int) -> list[Figure]:
    menu = (f"{address}site/index.html", "Proof of work")
    size = sum((root / url.removeprefix(address)).stat().st_size for url in first_visit(browser, *menu)[1])
    times = interleaved(
        {
            "menu": lambda: first_visit(browser, *menu)[0],
            "minimal": lambda: first_visit(browser, f"{address}minimal/", "hello")[0],
        },
        repetitions,
    )
    return [
        Figure("download before the menu", size / 1e6, "MB", at_most=12),
        Figure("time to the menu, relative to a minimal app", median_ratio(*times.values()), "×", at_most=1.6),
        Figure("time to the menu", statistics.median(times["menu"]), "s"),
    ]


def cost_of_notes(address: str, seconds: float) -> tuple[float, int]:
    """Return the CPU seconds to load the notes and play their first frame for `seconds`, and the bytes then in use."""
    with chromium() as browser, new_window(browser) as window:
        devtools = browser.new_browser_cdp_session()

        def cpu_times() -> dict[int, float]:
            return {one["id"]: one["cpuTime"] for one in devtools.send("SystemInfo.getProcessInfo")["processInfo"]}

        before = cpu_times()
        tab = SiteTab(window, address)
        tab.scroll_to_frame()
        tab.wait_for("Block tree")
        tab.page.wait_for_timeout(1000 * seconds)
        after = cpu_times()
        usages = [psutil.Process(pid).memory_full_info() for pid in after]
        memory = sum(getattr(usage, "pss", usage.uss) for usage in usages)  # Only Linux divides up shared memory.
        return sum(total - before.get(pid, 0) for pid, total in after.items()), memory


def measure_frames(root: Path, address: str, repetitions: int, seconds: float) -> list[Figure]:
    costs: dict[int, list[tuple[float, int]]] = {5: [], 1: []}
    for count in costs:
        notes = course_notes(*[f"{address}site/#pow?seed=7"] * count)
        (root / f"notes-{count}.html").write_text(notes, encoding="utf-8")
    for _ in range(repetitions):
        for count, taken in costs.items():
            taken.append(cost_of_notes(f"{address}notes-{count}.html", seconds))
    (five_cpu, five_memory), (one_cpu, one_memory) = [zip(*taken, strict=True) for taken in costs.values()]
    return [
        Figure("five frames: CPU time, relative to one", median_ratio(five_cpu, one_cpu), "×", at_most=1.2),
        Figure("five frames: memory, relative to one", median_ratio(five_memory, one_memory), "×", at_most=1.2),
        Figure("one frame: CPU time", statistics.median(one_cpu), "s"),
        Figure("one frame: memory of the browser", statistics.median(one_memory) / 1e6, "MB"),
    ]


def measure(repetitions: int = 5, seconds: float = 10) -> list[Figure]:
    with TemporaryDirectory() as folder, serve_folder(Path(folder)) as address:
        build_minimal_site(Path(folder, "minimal"))
        build_site(Path(folder, "site"), [], lambda step: None)
        with chromium() as browser:
            figures = measure_start(browser, Path(folder), address, repetitions)
            with new_window(browser) as window:
                tab = SiteTab(window, f"{address}site/")
                tab.wait_for("Proof of work")
                for name in FEATURED:
                    figures += measure_demo(tab, name, seconds)
        return figures + measure_frames(Path(folder), address, repetitions, seconds)
