"""The live screen of a run whose real programs are in virtual time."""

from app.runs.real_programs.node.virtual_time import TimedStandardError
from app.ui.bindings.actions import LIVE, REAL_TIME, bindings
from app.ui.screens.live.screen import LiveScreen
from app.ui.screens.real_programs.standard_error import StandardErrorDialog
from engine.base.errors import FileError


class VirtualTimeScreen(LiveScreen):
    """Adds the programs' standard error to the usual screen, and serves the options of `swarmscope node`."""

    ACTIONS = (*LIVE, *REAL_TIME)
    BINDINGS = bindings(REAL_TIME)

    def on_mount(self) -> None:
        program = self.session.program
        if program is None:
            return
        program.on_show(self.driver.sim)
        try:
            if program.record:
                self.lifecycle.recording.start(program.record, force=True)
        except FileError as error:
            self.refuse(str(error))

    def action_standard_error(self) -> None:
        self.open_dialog(StandardErrorDialog(TimedStandardError(self.driver.sim), self.selection.agent_name))
