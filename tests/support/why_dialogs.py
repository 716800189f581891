"""Opens a demo at some moment, and reads the dialogs of `w` and `W`."""

from contextlib import asynccontextmanager

from engine.base.duration import NEVER, SECOND
from scenarios.launch import read_script
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.app import WIDE, open_live_screen, press, screen_text, settle, until, within


@asynccontextmanager
async def demo_at(name, seed, script, seconds, size=WIDE, **changed):
    kind = find(name)
    commands = tuple(read_script(script.replace("; ", "\n"), kind))
    params = with_preset(kind, DEMO, changed)
    async with open_live_screen(params, scenario=name, seed=seed, script=commands, size=size) as (screen, pilot):
        for history in screen.driver.runs.histories:
            history.advance(round(seconds * SECOND), NEVER)
        screen.control.finish()
        screen.draw(everything=True)
        await settle(pilot)
        yield screen, pilot


def dialog_text(pilot):
    """Return the visible text of the dialog as one line."""
    rows = within(pilot.app.screen.query_one("#why-box"), screen_text(pilot.app).splitlines())
    return " ".join(" ".join(row.strip("│▐ ") for row in rows).split())


async def answer(pilot):
    """Return the text of the dialog once its replays have ended."""
    await until(pilot, lambda: "Replaying the run" not in dialog_text(pilot))
    await settle(pilot)
    return dialog_text(pilot)


async def select_sentence(screen, pilot, is_wanted):
    await press(pilot, "5", "up")
    for _ in range(100):
        if is_wanted(line := screen.panes.events.selected_line):
            screen.draw(everything=True)
            await settle(pilot)
            return line
        screen.focused.action_cursor_up()
    raise AssertionError("Events has no such sentence")
