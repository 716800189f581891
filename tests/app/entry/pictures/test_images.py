"""Screenshots and animations match the live screen, cell by cell."""

import io
import json
import re
from collections import Counter
from itertools import islice
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import numpy as np
import pyte
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from PIL import Image, ImageSequence
from rich.style import Style
from textual.screen import Screen
from textual.strip import Segment, Strip

from app.base.config.settings_file import settings_file
from app.base.reports.cells import HEIGHT, WIDTH, box_arm_thicknesses, character_mask
from app.entry.commandline.export import export
from app.entry.pictures import headless_app
from app.entry.pictures.cast import encode_changes
from app.entry.pictures.cell_changes import CellChanges
from app.entry.pictures.cell_style import CellStyle, resolve_style
from app.entry.pictures.gif import LAST_FRAME_S, TRANSPARENT_INDEX, GifAnimation, Painter, Palette
from app.entry.pictures.headless_app import Animation, Frame, split_into_cells, take_screenshot
from app.entry.pictures.png import SCALE
from app.runs.export.request import ExportError, ExportRequest, view_with
from app.runs.export.time_span import TimeSpan
from app.runs.live.pacing.runs import Runs
from app.runs.live.pacing.story_pacer import reading_time_s
from app.runs.rewinding.branches import DigestMark
from app.ui.textual_internals import needs_more_than_repaint
from engine.base.duration import MILLISECOND, SECOND
from engine.runtime.stories.log import ToldStop
from engine.simulation import Simulation
from scenarios.launch import launch
from tests.support.demos import recorded_demo
from tests.support.glyphs import drawn_glyphs
from tests.support.told_stories import press_through, start_demo
from widgets.kit.clickable import TARGET

SMALL = (80, 24)


def silent(share: float, words: str) -> None:
    """Ignore a progress report."""


def run() -> Simulation:
    return launch("gossip", {"agents": 8}, 3, "at 2s crash a-03\nat 2500ms partition a-01,a-02 | a-0[4-8]\n")


def end() -> DigestMark:
    sim = run()
    sim.run_to(3 * SECOND)
    return DigestMark(sim.events, sim.now, sim.digest)


def exported(path: Path, form: str, **options: Any) -> Path:
    """Export the test run to `path` and return that path."""
    export(run(), end(), ExportRequest(form, str(path), **options), silent)
    return path


def frames_of(**options: Any) -> tuple[Animation, list[Frame]]:
    """Return an animation and the frames that it captures."""
    animation = Animation(TimeSpan(Runs(run(), lambda: 0.0), end()), ExportRequest("cast", "", **options))
    frames: list[Frame] = []
    animation.run(lambda lines, shown_s: frames.append(lines), silent)
    return animation, frames


def text_of(frame: Frame) -> list[str]:
    return [line.text.rstrip() for line in frame]


# --- the animation timing --------------------------------------------------------------------------


def animation(**options: Any) -> Animation:
    return Animation(TimeSpan(Runs(run(), lambda: 0.0), end()), ExportRequest("gif", "", **options))


def test_frames_cover_the_time_span() -> None:
    moments = animation(since=SECOND, until=2 * SECOND, fps=4, speed=0.5).moments
    assert moments == [SECOND + number * 125 * MILLISECOND for number in range(9)]


def test_the_end_time_always_gets_a_frame() -> None:
    assert animation(since=0, until=250 * MILLISECOND, fps=10, speed=1.0).moments[-2:] == [
        200 * MILLISECOND,
        250 * MILLISECOND,
    ]


def test_the_default_speed_is_the_scenarios() -> None:
    assert animation().speed == run().scenario.default_speed


@pytest.mark.integration
def test_each_frame_shows_the_run_at_its_moment() -> None:
    shot, frames = frames_of(since=SECOND, until=2 * SECOND, fps=2, speed=1.0, size=SMALL)
    assert [float(re.search(r"time ([0-9.]+)s", text_of(frame)[0])[1]) for frame in frames] == [  # type: ignore[index]
        moment / SECOND for moment in shot.moments
    ]
    assert all("▶" in text_of(frame)[0] for frame in frames)


@pytest.mark.integration
def test_only_a_frame_that_needs_it_waits_for_the_layout(monkeypatch: pytest.MonkeyPatch) -> None:
    options: dict[str, Any] = {"since": 1500 * MILLISECOND, "size": SMALL}  # the faults change the layout
    answers: list[bool] = []

    def record_answer(screen: Screen[Any]) -> bool:
        answers.append(needs_more_than_repaint(screen))
        return answers[-1]

    monkeypatch.setattr(headless_app, "needs_more_than_repaint", record_answer)
    _, frames = frames_of(**options)
    assert 0 < sum(answers) < len(answers) / 2
    monkeypatch.setattr(headless_app, "needs_more_than_repaint", lambda screen: True)
    assert frames == frames_of(**options)[1]


def test_an_animation_stops_at_the_end_of_the_recording() -> None:
    span = TimeSpan(Runs(run(), lambda: 0.0), end())
    span.go_to(9 * SECOND)
    assert (span.sim.events, span.sim.now, span.sim.digest) == end()


# --- the stops of a story --------------------------------------------------------------------------


def replay_of(name: str, seed: int, presses: int) -> tuple[TimeSpan, list[ToldStop]]:
    """Return the replay of a demo's first stops under `N`, which ends at the last of them, and those stops."""
    driver = start_demo(name, seed)
    stops = [told for told, _, _ in islice(press_through(driver), presses)]
    history, sim = driver.history, driver.sim
    last = DigestMark(sim.events, sim.now, sim.digest)
    history.seek_start(history.branch, index=0)
    return TimeSpan(Runs(history, lambda: 0.0), last), stops


@pytest.mark.integration
@pytest.mark.parametrize(("name", "presses"), [("pbft", 7), ("market", 4), ("raft", 3)])
def test_an_animation_holds_one_frame_at_the_moment_of_each_stop(name: str, presses: int) -> None:
    span, stops = replay_of(name, 3, presses)
    shot = Animation(span, ExportRequest("gif", "", since=stops[0].time, fps=1, size=(140, 42)))
    frames: list[tuple[int, float, str]] = []
    shot.run(lambda lines, shown_s: frames.append((span.sim.now, shown_s, " ".join(text_of(lines[1:3])))), silent)
    held = [frame for frame in frames if frame[1] != 1]
    assert [frame[:2] for frame in held] == [(told.time, reading_time_s(told)) for told in stops]
    for (_, _, status), told in zip(held, stops, strict=True):
        assert told.stop.text[:40] in status
    assert len(frames) == len(shot.moments) + len(stops)


def test_the_way_to_a_stop_takes_few_steps_and_passes_breakpoints(monkeypatch: pytest.MonkeyPatch) -> None:
    script = "stop when time >= 1s\nat 2s crash a-03"
    sim, finished = (launch("gossip", {"agents": 80}, 3, script, record=True) for _ in range(2))
    finished.run_to(3 * SECOND)
    span = TimeSpan(Runs(sim, lambda: 0.0), DigestMark(finished.events, finished.now, finished.digest))
    run_events = Mock(wraps=span.run_events)
    monkeypatch.setattr(span, "run_events", run_events)
    told = span.go_to_stop(3 * SECOND)
    assert told is not None and (told.time, told.event) == (2 * SECOND, sim.events) == (sim.now, sim.events)
    assert run_events.call_count < 5 < sim.events / 20
    assert sim.stops.last is None


@pytest.mark.integration
@pytest.mark.parametrize(("speed", "is_held"), [("1", True), ("2", False)])
def test_the_exported_files_wait_at_the_stops_unless_the_speed_is_high(speed, is_held, run_cli, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("faults").write_text("at 3s crash r0")
    run_cli("run pbft --preset demo --seed 3 --script faults --until 4 --record run.swarm")
    sim = recorded_demo("pbft", 3, "at 3s crash r0")[0]
    sim.run(until=4)
    waits = [reading_time_s(told) for told in sim.fault_log.stories.stops if is_held]
    for form in ("gif", "cast"):
        run_cli(f"export run.swarm --to {form} --from 2.9s --speed {speed} --fps 2 --size 80x24")
    with Image.open("run.gif") as image:
        delays = [frame.info["duration"] / 1000 for frame in ImageSequence.Iterator(image)]
    assert len([delay for delay in delays if delay >= 2]) == len(waits) and bool(waits) == is_held
    playing_s = json.loads(Path("run.cast").read_text(encoding="utf-8").splitlines()[-1])[0]
    assert playing_s == pytest.approx(sum(waits) + (2 if is_held else 1.5), abs=0.01)
    assert sum(delays) == pytest.approx(playing_s + LAST_FRAME_S, abs=0.02)


# --- SVG ------------------------------------------------------------------------------------------


def words_of(image: Path) -> str:
    text = re.sub(r"<[^>]*>", " ", image.read_text(encoding="utf-8"))
    return text.replace("&#160;", " ")


@pytest.mark.integration
def test_a_screenshot_shows_the_requested_time(tmp_path: Path) -> None:
    words = words_of(exported(tmp_path / "a.svg", "svg", at=2 * SECOND))
    assert "2.00s" in words and "PAUSED" in words
    assert all(title in words for title in ("Propagation", "Messages", "Metrics", "Events"))


@pytest.mark.integration
def test_a_screenshot_has_no_external_resources(tmp_path: Path) -> None:
    text = exported(tmp_path / "a.svg", "svg").read_text(encoding="utf-8")
    assert set(re.findall(r"https?://[^\s\"']+", text)) == {"http://www.w3.org/2000/svg"}
    assert "@font-face" not in text


def screenshot(**options: Any) -> Frame:
    span = TimeSpan(Runs(run(), lambda: 0.0), end())
    return take_screenshot(span, ExportRequest("png", "", **options), silent).lines


@pytest.mark.integration
@pytest.mark.parametrize(
    ("options", "title"),
    [
        ({"pane": "main"}, "Propagation"),
        ({"pane": "agents", "size": (60, 18)}, "Agents"),
        ({"pane": "messages", "view": "sequence"}, "Messages"),
        ({"pane": "metrics"}, "Metrics"),
        ({"pane": "events"}, "Events"),
    ],
)
def test_a_single_pane_has_no_keys_and_no_empty_bottom(options: dict[str, Any], title: str) -> None:
    lines = screenshot(**options)
    text = text_of(lines)
    assert text[2].strip("╭─ ").startswith(title)
    assert [part.text for line in lines[1:] for part in line if part.style and TARGET in part.style.meta] == []
    assert not any("Try:" in line or "Resume" in line for line in text)
    assert all(line.strip("│ ") for line in text[-2:])


@pytest.mark.integration
def test_a_screenshot_has_the_selected_agent_and_metric() -> None:
    assert any("▸a-05" in line for line in text_of(screenshot(screen=view_with(None, "a-05", None))))
    assert "residue" in text_of(screenshot(pane="metrics", screen=view_with(None, None, "residue")))[3]


@pytest.mark.integration
def test_the_messages_view_can_be_selected(tmp_path: Path) -> None:
    words = words_of(exported(tmp_path / "a.svg", "svg", pane="messages", view="log"))
    assert "deliver" in words or "→" in words


def test_an_unknown_view_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(ExportError, match="has no view 'back'"):
        exported(tmp_path / "a.svg", "svg", view="back")
    assert not (tmp_path / "a.svg").exists()


# --- PNG ------------------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize(("theme", "ground"), [(None, "#101319"), ("swarmscope-light", "#f7f8fa"), ("own", "#fbf7ee")])
def test_a_png_shows_the_screen_in_the_theme(theme: str | None, ground: str, tmp_path: Path) -> None:
    themes = settings_file().parent / "themes"
    themes.mkdir(parents=True, exist_ok=True)
    (themes / "own.toml").write_text('dark = false\nground = "#fbf7ee"\n')
    settings_file().write_text('[look]\ntheme = "own"\n')
    with Image.open(exported(tmp_path / "a.png", "png", size=SMALL, theme=theme)) as image:
        assert (image.format, image.size) == ("PNG", (SMALL[0] * WIDTH * SCALE, SMALL[1] * HEIGHT * SCALE))
        assert "#{:02x}{:02x}{:02x}".format(*max(image.getcolors(100_000))[1]) == ground
        pixels = np.asarray(image)[::SCALE, ::SCALE]
    assert same_cells(screenshot(size=SMALL, theme=theme), pixels)


def test_an_unknown_theme_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(ExportError, match="there is no theme 'nope'"):
        exported(tmp_path / "a.png", "png", theme="nope")


# --- asciicast ------------------------------------------------------------------------------------


@pytest.mark.integration
def test_a_cast_played_in_a_terminal_shows_each_frame(tmp_path: Path) -> None:
    options: dict[str, Any] = {"since": SECOND, "until": 3 * SECOND, "fps": 4, "speed": 1.0, "size": SMALL}
    path = exported(tmp_path / "a.cast", "cast", **options)
    head, *events = [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()]
    assert (head["version"], head["width"], head["height"]) == (2, *SMALL)
    assert [time for time, _, _ in events] == sorted(time for time, _, _ in events)
    assert {kind for _, kind, _ in events} == {"o", "m"}
    events = [event for event in events if event[1] == "o"]
    screen = pyte.Screen(*SMALL)
    stream = pyte.Stream(screen)
    shot, frames = frames_of(**options)
    for number, frame in enumerate(frames):
        while events and events[0][0] <= number / shot.fps + 1e-9:
            stream.feed(events.pop(0)[2])
        assert [line.rstrip() for line in screen.display] == text_of(frame)
    assert [data for _, _, data in events] == ["\x1b[0m\x1b[?25h"]


STYLES = [Style.parse(text) for text in ("red", "bold #00ff00 on blue", "reverse", "not bold")]
lines = st.lists(
    st.tuples(st.text(alphabet="ab │⣿漢", min_size=1, max_size=6), st.sampled_from(STYLES)), min_size=1, max_size=4
).map(lambda parts: Strip([Segment(*part) for part in parts]).crop(0, 12).extend_cell_length(12))


@pytest.mark.integration
@settings(deadline=None)
@given(st.lists(st.lists(lines, min_size=3, max_size=3), min_size=1, max_size=4))
def test_incremental_output_equals_a_full_redraw(frames: list[Frame]) -> None:
    one, other = pyte.Screen(12, 3), pyte.Screen(12, 3)
    stream = pyte.Stream(one)
    cells = CellChanges()
    for frame in frames:
        stream.feed(encode_changes(cells.compare(frame)))
        other.reset()
        pyte.Stream(other).feed(encode_changes(CellChanges().compare(frame)))
        assert one.buffer == other.buffer
        assert [line.rstrip() for line in other.display] == text_of(frame)
        assert cells.compare(frame) == []


# --- GIF ------------------------------------------------------------------------------------------


@pytest.mark.integration
def test_a_gif_shows_each_frame_for_its_time(tmp_path: Path) -> None:
    options: dict[str, Any] = {"since": SECOND, "until": 3 * SECOND, "fps": 5, "speed": 1.0, "size": SMALL}
    shot, frames = frames_of(**options)
    with Image.open(exported(tmp_path / "a.gif", "gif", **options)) as image:
        assert image.size == (SMALL[0] * WIDTH, SMALL[1] * HEIGHT)
        assert image.info["loop"] == 0
        painted = []
        for number in range(image.n_frames):  # type: ignore[attr-defined]
            image.seek(number)
            painted += [np.asarray(image.convert("RGB"))] * round(image.info["duration"] * shot.fps / 1000)
    assert len(painted) == len(frames) + LAST_FRAME_S * shot.fps
    for frame, pixels in zip(frames, painted, strict=False):
        assert same_cells(frame, pixels)


def same_cells(frame: Frame, pixels: Any) -> bool:
    """Return whether equal cells have equal pixels, and most different cells have different pixels."""
    seen: dict[CellStyle, bytes] = {}
    for row, line in enumerate(frame):
        for column, cell in enumerate(split_into_cells(line)):
            y, x = row * HEIGHT, column * WIDTH
            cell_style = resolve_style(cell)
            tile = pixels[y : y + HEIGHT, x : x + WIDTH].tobytes()
            if seen.setdefault(cell_style, tile) != tile:
                return False
            if (
                cell_style.character == " "
                and len(np.unique(pixels[y : y + HEIGHT - 2, x : x + WIDTH].reshape(-1, 3), axis=0)) > 1
            ):
                return False
    return len(set(seen.values())) > len(seen) // 2


def last_picture(frames: list[Frame]) -> bytes:
    """Return the pixels with which a GIF of `frames` ends."""
    gif, file = GifAnimation((12, 3)), io.BytesIO()
    for frame in frames:
        gif.add(frame, 0.1)
    gif.write(file, silent)
    with Image.open(file) as image:
        return [picture.convert("RGB") for picture in ImageSequence.Iterator(image)][-1].tobytes()


@pytest.mark.integration
@settings(deadline=None)
@given(st.lists(st.lists(lines, min_size=3, max_size=3), min_size=2, max_size=4))
def test_painting_the_changes_equals_painting_the_whole_frame(frames: list[Frame]) -> None:
    assert last_picture(frames) == last_picture(frames[-1:])


def test_a_static_animation_has_one_frame(tmp_path: Path) -> None:
    black = CellStyle(" ", (255, 255, 255), (0, 0, 0), False, False, 1)
    palette = Palette(Counter([black]))
    painter = Painter((1, 1), palette)
    data = painter.encode_header() + b"".join(painter.encode_frame({(0, 0): black}, 100)) + b";"
    with Image.open(io.BytesIO(data)) as image:
        assert image.n_frames == 1  # type: ignore[attr-defined]
        assert image.convert("RGB").getcolors() == [(WIDTH * HEIGHT, (0, 0, 0))]


def test_the_palette_prefers_cell_colours_to_antialiasing_colours() -> None:
    common = CellStyle("a", (250, 250, 250), (0, 0, 0), False, False, 1)
    rare = [CellStyle("b", (number, 99, 7), (0, 0, 0), False, False, 1) for number in range(200)]
    palette = Palette(Counter([common] * 1000 + rare))
    assert len(palette.colours) == TRANSPARENT_INDEX
    assert {cell_style.fore for cell_style in rare} <= set(palette.colours)


@pytest.mark.integration
@pytest.mark.parametrize("bold", [False, True])
def test_every_glyph_of_the_screen_can_be_painted(bold: bool) -> None:
    nothing = character_mask("\U0010ffff").tobytes()  # what a font shows for what it does not have
    characters = [
        *sorted(drawn_glyphs() - {"\u2800"}),
        *map(chr, range(0x2500, 0x25A0)),
        *map(chr, range(0x2801, 0x2900)),
        *"äéσ²₁≤√–…",
    ]
    shapes = {character: character_mask(character, bold).tobytes() for character in characters}
    assert [character for character, shape in shapes.items() if shape == nothing or not any(shape)] == []
    braille = {shape for character, shape in shapes.items() if 0x2801 <= ord(character) < 0x2900}
    assert len(braille) == 255


def test_lines_and_blocks_meet_those_of_the_next_cell() -> None:
    for character, edges in {
        "─": "lr",
        "│": "ud",
        "┌": "rd",
        "┼": "lrud",
        "┛": "lu",
        "╰": "ru",
        "█": "lrud",
        "▄": "lrd",
    }.items():
        pixels = np.asarray(character_mask(character))
        touched = {"l": pixels[:, 0], "r": pixels[:, -1], "u": pixels[0], "d": pixels[-1]}
        assert {edge for edge, line in touched.items() if line.any()} == set(edges)


@pytest.mark.parametrize("scale", [1, SCALE])
@pytest.mark.parametrize(("rounded", "square"), ["╭┌", "╮┐", "╰└", "╯┘"])
def test_a_rounded_corner_is_curved_and_ends_where_the_lines_do(rounded: str, square: str, scale: int) -> None:
    curve, angle = (np.asarray(character_mask(one, scale=scale)) > 127 for one in (rounded, square))
    for edge in (np.s_[0], np.s_[-1], np.s_[:, 0], np.s_[:, -1]):
        assert (curve[edge] == angle[edge]).all()
    middle = HEIGHT // 2 * scale, WIDTH // 2 * scale
    assert angle[middle] and not curve[middle]


def test_the_arms_of_a_line_are_read_from_its_name() -> None:
    assert box_arm_thicknesses("LIGHT DOWN AND RIGHT") == {"DOWN": 1, "RIGHT": 1}
    assert box_arm_thicknesses("DOWN HEAVY AND HORIZONTAL LIGHT") == {"DOWN": 3, "LEFT": 1, "RIGHT": 1}
    assert box_arm_thicknesses("LIGHT LEFT AND HEAVY RIGHT") == {"LEFT": 1, "RIGHT": 3}
    assert box_arm_thicknesses("VERTICAL SINGLE AND RIGHT DOUBLE") == {"UP": 1, "DOWN": 1, "RIGHT": 3}


@pytest.mark.integration
def test_the_header_of_a_picture_names_the_preset_and_the_change(run_cli, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run_cli("run gossip --preset demo -p mode=push --until 1 --record run.swarm")
    run_cli("export run.swarm --to svg --out run.svg")
    assert "· demo · mode=push · seed 0" in " ".join(words_of(tmp_path / "run.svg").split())
