"""The base of sources that observe a system without carrying its traffic."""

from collections.abc import Iterable, Iterator

from app.base.reports.plaintext import print_error
from app.runs.real_programs.watch.history import WatchSource
from engine.base.commands.vocabulary import Cancel, Command, ScenarioCommand, Stop


class ObservingSource(WatchSource):
    """Submits observations, and refuses faults."""

    needs_proxy = ""
    """Why faults are refused."""
    ended_notice = "Swarmscope has stopped watching. You can rewind and save the run."

    def refusal(self, kind: type[Command]) -> str:
        return "" if kind in (Stop, Cancel) else self.needs_proxy

    def observe(self, commands: Iterable[ScenarioCommand]) -> None:
        self._run.submit(self._counted(commands))

    def announce(self, message: str) -> None:
        """Print `message` on standard error, unless the screen is open."""
        if self._run.is_headless:
            print_error(message)

    def report_problem(self, message: str) -> None:
        """Show a problem with the observation in the Events pane, or on standard error."""
        self.announce(message)
        self.observe([ScenarioCommand("notice", (message[0].upper() + message[1:],))])

    def _counted(self, commands: Iterable[ScenarioCommand]) -> Iterator[ScenarioCommand]:
        for command in commands:
            self.budget.count(sum([len(str(argument)) for argument in command.args]))
            yield command
