"""Saving, resetting, reloading, suspending and closing the run of a live screen."""

import math
from collections.abc import Callable
from pathlib import Path

from msgspec.structs import replace

from app.base.storage.files import FileError, shell_quote
from app.base.system.platforms import IS_BROWSER, program_command
from app.runs.live.reloading.edited_file import EditedFile, load_if_edited
from app.runs.live.saving.autosave import Autosave
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.saving.repeat import repeat_command
from app.runs.live.session import Session
from app.ui.screens.downloads import send_download
from app.ui.screens.interfaces import app_services
from app.ui.screens.live.dialogs.save import SaveDialog
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from engine.base.errors import SwarmscopeError
from scenarios.inputs.access import is_visitor
from scenarios.presets import DEMO, with_preset
from scenarios.registry import SCENARIOS, canonical_name, find, is_file_name


class LifecycleController:
    """Owns the recording and the autosave of a run."""

    def __init__(self, host: ScreenHost, run: ShownRun) -> None:
        self._host = host
        self._run = run
        self.recording = LiveRecording(run.driver, run.session, self._report_write_error)
        self.autosave = Autosave(run.driver, run.session, self.recording)
        self._is_suspended = False
        run.driver.observers.append(self._autosave_changes)

    def _autosave_changes(self) -> None:
        app_services(self._host.app).save_open_run(self.autosave)

    def _report_write_error(self, message: str) -> None:
        self._host.app.notify(message, title="Recording stopped", severity="warning", timeout=10)

    def open_save_dialog(self) -> None:
        self._host.open_dialog(SaveDialog(self.recording.unused_file_name(), self._save_or_download))

    def _save_or_download(self, file: str) -> None:
        if is_visitor():
            self._download(file)
        else:
            self.save(file)

    def has_unsaved_traffic(self) -> bool:
        """Return whether the run is one of `watch`, and has traffic or the user's changes that no file has."""
        live = self._run.session.real_time
        if not (self.recording.holds_traffic and self._run.driver.runs.can_be_recorded):
            return False
        if live is None:  # a replay
            return self.autosave.is_changed and not self.recording.is_active
        is_saved = live.is_recorded or (self.recording.is_active and not self._is_outdated)
        return not is_saved and bool(len(live.sim.calls) or live.sim.messages["sent"])

    @property
    def _is_outdated(self) -> bool:
        """Whether real programs have continued in a new history, because the one on the screen reached its limit."""
        live = self._run.session.real_time
        return live is not None and live.history.tree is not self._run.driver.history.tree

    def offer_to_save(self, leave: Callable[[], None]) -> None:
        """Ask whether to save the traffic, and then call `leave`, unless the user cancels."""
        from app.ui.screens.live.dialogs.unsaved_traffic import UnsavedTrafficDialog  # imported late: few runs need it

        if not any(isinstance(screen, UnsavedTrafficDialog) for screen in self._host.app.screen_stack):
            self._host.open_dialog(UnsavedTrafficDialog(self.recording.unused_file_name(), self._save_traffic, leave))

    def _save_traffic(self, file: str) -> None:
        """Save the traffic up to the present in `file`. Raises FileError."""
        live = self._run.session.real_time
        if live is not None and self._is_outdated:
            live.start_recording(file, self.recording.header)
        else:
            self._save_or_download(file)

    def _download(self, file: str) -> None:
        """Send the run so far to the browser, as a recording named `file`. Raises FileError."""
        self.recording.open_recorder(file).finish()
        send_download(self._host.app, file)
        how = "with Open file under Saved runs" if IS_BROWSER else f"with: {self._replay_command(file)}"
        self._host.inform(f"Downloading {file}. Replay it {how}")

    def save(self, file: str) -> None:
        """Record the run so far in `file`, and keep the file up to date. Raises FileError."""
        live = self._run.session.real_time
        if live and self.recording.holds_traffic and live.is_live and not (live.recorder or self._is_outdated):
            live.start_recording(file, self.recording.header)  # which continues in a new file at the history limit
        else:
            self.autosave.save_as(file)
        app_services(self._host.app).add_recent_run(self._run.session, type(self._run.scenario).title, file)
        command = self._replay_command(file)
        self._host.inform(f"Saved as {file}. The file is updated as the run continues. Replay it with: {command}")

    def _replay_command(self, file: str) -> str:
        return f"{program_command()} replay {shell_quote(file)}"

    def repeat_command(self) -> str:
        """Return the shell command that repeats the closed run. Raises SwarmscopeError if it cannot be saved."""
        return repeat_command(self._run.driver.runs, self._run.session, self.autosave)

    def save_after_error(self) -> str:
        """Make sure that the run is recorded after an internal error. Return the file, unless the user chose it."""
        if self.recording.is_active:
            return self.autosave.file
        return self.recording.start_after_error()

    def reset(self) -> None:
        """Replace the screen with one that starts the same run again."""
        self._restart_run(self._run.sim.seed)

    def reset_with_new_seed(self) -> None:
        if not self._host.refuse_if_read_only():
            self._restart_run(None)

    def _restart_run(self, seed: int | None) -> None:
        session = replace(self.session_at_speed(), seed=seed, paused=self._is_paused_by_user)
        # The replay only led to the step at which the tutorial resumed, or to the moment of a reload.
        if session.bookmark or (session.replay is not None and session.replay.is_of_new_run):
            session = replace(session, bookmark=None, replay=None)
        if session.replay is not None:
            replay = replace(
                session.replay, opens_at_end=False, reloaded_at=None, is_branch_implied=False, is_continued=False
            )
            session = replace(session, replay=replay)
        if seed is None:
            session = replace(session, replay=None, file="", earlier_run=None)
        tutorial = self._host.tutorial
        if seed is None and tutorial is not None and tutorial.runner.bookmark() is not None:
            notice = f"The tutorial starts again with a new seed. Your place with seed {self._run.sim.seed} is kept."
            session = replace(session, notice=notice)
        elif self._drops_commands(session):
            start = "The run has a new seed, and starts" if seed is None else "The run starts again"
            session = replace(session, notice=f"{start} without your faults and commands.")
        try:
            edited = None if session.replay else load_if_edited(session.scenario, type(self._run.scenario))
            if edited is not None:
                edited.check_setup(session)
        except SwarmscopeError as error:
            self._refuse_edited_file(error)
            return
        if edited is None:
            app_services(self._host.app).play(session)
        elif self._switch_to(edited, session):
            self._host.inform(f"Loaded the edited {edited.name}, and reset the run to its start.")

    def _drops_commands(self, session: Session) -> bool:
        """Return whether the current branch has commands that a new run of `session` will not repeat."""
        if session.replay is not None and not self.autosave.is_changed:
            return False
        return any(history.branch.user_inputs(0) for history in self._run.driver.runs.histories)

    @property
    def is_simulated(self) -> bool:
        """Whether the agents are simulated, and are neither real programs nor a recording of them."""
        scenario = self._run.session.scenario
        return canonical_name(scenario) in SCENARIOS or is_file_name(scenario)

    @property
    def can_change_parameters(self) -> bool:
        """Whether `open_parameters_dialog` can start a new run."""
        runs = self._run.driver.runs
        return self.is_simulated and runs.can_advance and not runs.refusal

    def open_parameters_dialog(self, name: str = "", value: str = "") -> None:
        """Ask for other parameters or another seed, and start a new run with them at the current speed.

        The dialog opens on the parameter `name`, with `value` filled in.
        """
        from app.ui.screens.live.dialogs.parameters import ParametersDialog  # imported late, so that a run opens sooner

        if not self.can_change_parameters:
            self._host.refuse(self._run.driver.runs.refusal or "Only a simulated run can start with other parameters.")
            return
        current = self.session_at_speed()
        seed = self._run.sim.seed
        session = Session(current.scenario, current.params, seed, speed=current.speed, paused=self._is_paused_by_user)
        self._host.open_dialog(
            ParametersDialog(type(self._run.scenario), session, app_services(self._host.app).play, name, value)
        )

    def open_demo(self, scenario: str) -> None:
        """Leave this run for the demo of the built-in `scenario`."""
        if not self.is_simulated:
            self._host.refuse("Only a simulated run can be saved and left from here.", advice="Press {menu} first.")
            return
        notice = f"The run of {self.autosave.title} is in the menu, under Saved runs."
        self.leave_for(Session(scenario, with_preset(find(scenario), DEMO, {}), notice=notice))

    def leave_for(self, session: Session) -> None:
        """Save this run, however short it was, and play `session` in its place."""
        self.autosave.is_kept = True
        app_services(self._host.app).play(session)

    @property
    def _is_paused_by_user(self) -> bool:
        """Whether a run that replaces this one starts paused."""
        return self._run.driver.paused and not self._run.driver.ended

    def session_at_speed(self) -> Session:
        """Return the session that starts this run again, at its present speed."""
        speed = self._run.driver.speed
        return replace(
            self._run.session,
            speed=math.inf if speed is None else speed,
            ignores_bookmark=True,
            opens_at=None,
            plays_from=0,
            notice="",
        )

    def reload(self) -> None:
        """Repeat the run up to this moment with the edited scenario file, and report the verdicts that changed."""
        from app.ui.screens.live.dialogs.reload import (
            ReloadDialog,  # imported late, because most runs are never reloaded
        )

        host, run = self._host, self._run
        if reason := self._reason_not_to_reload():
            host.refuse(reason)
            return
        try:
            edited = load_if_edited(run.session.scenario, type(run.scenario))
        except SwarmscopeError as error:
            self._refuse_edited_file(error)
            return
        if edited is None:
            host.inform(f"{Path(run.session.scenario).name} has not changed since it was loaded.")
            return
        session = replace(self.session_at_speed(), seed=run.sim.seed)
        host.open_dialog(ReloadDialog(run.driver, session, edited, self._switch_to))

    def _reason_not_to_reload(self) -> str:
        if not is_file_name(self._run.session.scenario):
            return "This run has no scenario file. Only a scenario file of your own can be edited and reloaded."
        if IS_BROWSER:
            return "This page has its own copy of the scenario file. To edit and reload one, use a terminal."
        if self._host.tutorial is not None:
            return "The steps of a tutorial depend on its run. Leave the tutorial first, or reset the run."
        return ""

    def _refuse_edited_file(self, error: SwarmscopeError) -> None:
        self._host.refuse(f"The edited file was not loaded, and the run is unchanged. {error}", timeout=20)

    def _switch_to(self, edited: EditedFile, session: Session) -> bool:
        """Close this run while its classes can still be pickled, and play `session` with the edited code."""
        driver = self._run.driver
        self.close()
        driver.paused = True
        driver.idle_tasks.clear()
        self._host.app.workers.cancel_group(self._host.app.screen, "driver")
        edited.install()
        return app_services(self._host.app).play(session)

    def save_progress(self) -> None:
        """Save the run so far and the tutorial's position, while the run stays open."""
        tutorial = self._host.tutorial
        if tutorial:
            self.autosave.note_tutorial(tutorial.progress)
        self._autosave_changes()
        self.recording.update()
        if tutorial:
            tutorial.save_bookmark(self.recording.file)

    def suspend(self) -> None:
        """Pause the run and save it as `close` does, so that nothing is left to do if the user does not return."""
        driver = self._run.driver
        if not driver.paused or driver.is_seeking:  # a run that has ended stays so
            driver.paused = True
        self.close()
        self._is_suspended = True

    def resume(self) -> None:
        """Continue to save the run after `suspend`."""
        self._is_suspended = False
        try:
            notice = self.autosave.reopen()
        except FileError as error:
            self._report_write_error(str(error))
            return
        if notice:
            self._host.app.notify(notice, title="Recording moved", severity="warning", timeout=15)

    def close(self) -> None:
        """Save the run and the tutorial's position, and finish the recording. It is safe to call this twice."""
        if self._is_suspended:  # The run that replaces this one may have a newer position in the same tutorial.
            return
        tutorial = self._host.tutorial
        if tutorial:
            self.autosave.note_tutorial(tutorial.progress)
        app_services(self._host.app).save_closed_run(self.autosave)
        if tutorial:
            tutorial.save_bookmark(self.recording.file)
        self.recording.end()
