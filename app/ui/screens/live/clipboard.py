"""Copying the selection or a link, and pasting commands."""

from app.program import PROGRAM
from app.runs.live.session import play_command_for
from app.ui.screens.interfaces import app_services
from app.ui.screens.live.controls.commands import CommandController
from app.ui.screens.live.controls.selection import SelectionController, summarize_event
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from app.ui.screens.live.why.why import narrate_event
from engine.base.errors import SwarmscopeError
from engine.base.lines import split_lines
from engine.base.plural import plural
from engine.base.quoting import join_words
from scenarios.registry import is_file_name
from widgets.call.copying import copied_text
from widgets.kit.text import format_count, format_seconds

MAX_PASTED_LINES = 1_000


class ClipboardController:
    """Copies the selection as text, and offers pasted text as a command or a script."""

    def __init__(
        self, host: ScreenHost, run: ShownRun, selection: SelectionController, commands: CommandController
    ) -> None:
        self._host = host
        self._run = run
        self._selection = selection
        self._commands = commands

    def copy(self, marked_text: str | None) -> None:
        """Copy the text that is marked with the mouse, the selected call, or else the selection and its run."""
        if not marked_text and (call := self._selection.open_call()):
            self._host.app.copy_to_clipboard(copied_text(call.row))
        else:
            self._host.app.copy_to_clipboard(marked_text or f"{self._describe_selection()}\n{self._describe_run()}")

    def copy_link(self) -> None:
        """Copy a link to the current moment, with the commands of the current branch.

        Without a site, copy the shell command that opens the link.
        """
        from app.runs.links.writer import write_link

        session, runs, site = self._run.session, self._run.driver.runs, app_services(self._host.app).site
        try:
            link = write_link(site, session.scenario, session.run_params, runs)
        except SwarmscopeError as error:
            advice = "To save a recording that you can share, press {save}."
            self._host.refuse(f"Cannot copy a link: {error}.", advice=advice, timeout=10)
            return
        if site:
            self._host.app.copy_to_clipboard(link)
            return
        own_file = ["--scenario", session.scenario] if is_file_name(session.scenario) else []
        self._host.app.copy_to_clipboard(join_words([PROGRAM, "replay", link, *own_file]))
        self._host.inform("Run the copied command in a terminal to open the run at this moment.", timeout=8)

    def _describe_selection(self) -> str:
        run, item = self._run, self._selection.item
        if item is None:
            agent = self._selection.agent
            return _join(run.agent_name(agent), run.framer.summarize_agent(agent, limit=None))
        if item.kind == "main view":
            return "\n".join(self._selection.main_view_description(item.key))
        event = run.find_event(item.event) if item.kind == "event" else None
        if event is not None:
            text = ". ".join(narrate_event(run.sim, event)) or summarize_event(run.sim, event)
            return f"{format_seconds(event.time, 3)}s  {text}"
        summary = self._selection.summary()
        return _join(summary.name, summary.detail)

    def _describe_run(self) -> str:
        """Return the shell command that starts this run, and the current time and event."""
        session, sim = self._run.session, self._run.sim
        command = play_command_for(session.scenario, type(self._run.scenario), session.params, sim.seed)
        if sim.user_commands:
            command += f", with {plural(len(sim.user_commands), 'command')} given"
        if len(self._run.history.tree.branches) > 1:
            command += f", on branch {self._run.history.branch.number}"
        return f"({command}, at {format_seconds(sim.now, 3)}s, after event {format_count(sim.events)})"

    def paste(self, text: str) -> None:
        """Put one pasted line into the command prompt, or several into the script dialog."""
        lines = [line for line in split_lines(text) if line.strip()]
        if not lines or self._host.refuse_if_read_only():
            return
        if len(lines) == 1:
            self._commands.open_prompt(lines[0].strip())
        elif len(lines) > MAX_PASTED_LINES:
            self._host.refuse(
                f"Cannot paste {format_count(len(lines))} lines: the limit is {format_count(MAX_PASTED_LINES)}. "
                "Use --script FILE."
            )
        else:
            from app.ui.screens.live.dialogs.script import ScriptDialog  # TextArea is slow to import

            script = "\n".join(split_lines(text)).strip("\n")
            self._commands.open_dialog(ScriptDialog(script, self._commands.specs, self._run.driver.runs))


def _join(name: str, detail: str) -> str:
    return f"{name}: {detail}" if detail else name
