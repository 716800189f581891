"""The dialog that checks a pasted script before it runs."""

from asyncio import TimerHandle
from collections.abc import Mapping

from textual import on
from textual.app import ComposeResult
from textual.widgets import Static, TextArea

from app.runs.live.commands.scripts import ScriptLine, dry_run_script, read_lines
from app.runs.live.pacing.runs import Runs
from app.ui.screens.dialog import CommandDialog
from app.ui.screens.timers import call_after
from engine.base.commands.specs import CommandSpec
from engine.base.errors import CommandError
from engine.base.plural import plural

MAX_ERRORS_SHOWN = 4
DRY_RUN_DELAY_S = 0.4  # after the last key


class ScriptDialog(CommandDialog):
    """Shows an editable script with its errors. No command runs unless the whole script is valid."""

    HEADING = "Run these commands?"
    DESCRIPTION = "One command per line. Press ctrl+s to run them."
    ACCEPT = "Run"

    def __init__(self, text: str, specs: Mapping[str, CommandSpec], runs: Runs) -> None:
        super().__init__()
        self._initial_text = text
        self._specs = specs
        self._runs = runs
        self._dry_run_timer: TimerHandle | None = None

    def fields(self) -> ComposeResult:
        yield TextArea(self._initial_text, id="script-text", compact=True, show_line_numbers=True)
        yield Static(id="script-summary", markup=False)

    def on_mount(self) -> None:
        self.query_one(TextArea).focus()
        self._validate()

    @on(TextArea.Changed)
    def _check_edited_script(self) -> None:
        """Check the syntax at once, and postpone the slower dry run."""
        self._validate(dry_run=False)
        if self._dry_run_timer is not None:
            self._dry_run_timer.cancel()
        self._dry_run_timer = call_after(self, DRY_RUN_DELAY_S, self._validate)

    def _validate(self, *, dry_run: bool = True) -> list[ScriptLine]:
        """Return the script's commands. If it has errors, show them and return no commands."""
        lines, errors = read_lines(self.query_one(TextArea).text, self._specs)
        if dry_run:
            errors = sorted([*errors, *dry_run_script(lines, self._runs)], key=lambda error: error.line or 0)
        messages = [str(error) for error in errors[:MAX_ERRORS_SHOWN]]
        if len(errors) > MAX_ERRORS_SHOWN:
            messages.append(f"and {plural(len(errors) - MAX_ERRORS_SHOWN, 'more error')}")
        self.show_error(*messages)
        self.query_one("#script-summary", Static).update("" if errors else _summarize(lines))
        return [] if errors else lines

    def action_accept(self) -> None:
        lines = self._validate()
        for line in lines:
            try:
                self.run_command(line.text)
            except CommandError as error:  # the run has moved on since the dry run
                error.line = line.number
                self.show_error(f"{error}; the earlier lines have run")
                return
        if lines:
            self.dismiss()


def _summarize(lines: list[ScriptLine]) -> str:
    scheduled = sum(line.timed.has_trigger for line in lines)
    counts = {"now": len(lines) - scheduled, "later": scheduled}
    parts = [f"{plural(count, 'command')} {when}" for when, count in counts.items() if count]
    return f"✓ {', '.join(parts)}" if parts else "No commands."
