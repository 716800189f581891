"""The live screen of a run with real programs."""

from collections.abc import Callable
from functools import partial
from typing import Any

from textual.app import App

from app.runs.live.commands.command_forms import CommandForm
from app.runs.live.follower import PAST_IS_FIXED, FollowingDriver
from app.runs.live.session import Session
from app.runs.real_programs.realtime.run import RealTimeRun, Source
from app.ui.bindings.actions import LIVE, REAL_TIME, UNDO_ID, bindings
from app.ui.screens.interfaces import app_services
from app.ui.screens.live.dialogs.message_fault import MessageFaultDialog
from app.ui.screens.live.screen import LiveScreen
from app.ui.screens.real_programs.break_call import BreakCallDialog
from app.ui.screens.real_programs.standard_error import StandardErrorDialog
from engine.base.commands import vocabulary
from engine.base.commands.values import Selector, SelectorTerm
from engine.base.errors import CommandError
from scenarios.real_programs.proxy.calls import fault_refusal
from scenarios.real_programs.proxy.scenario import ProxiedTraffic

NO_RESET = "A run with real programs cannot be reset. Quit, and give the command again."
NO_STEP = "This is the present, and real programs cannot run one event at a time."
FAULT_ACTIONS: dict[str, type[vocabulary.Command]] = {
    "crash": vocabulary.Crash,
    "restart": vocabulary.Restart,
    "partition": vocabulary.Partition,
    "heal": vocabulary.Heal,
    "links": vocabulary.SetLatency,
    "misbehave": vocabulary.Byzantine,
}
"""The kind of command that each fault key gives, by action id."""


def _refused_actions(source: Source) -> set[str]:
    """Return the ids of the actions that never work in a run of `source`."""
    faults = [action_id for action_id, kind in FAULT_ACTIONS.items() if source.refusal(kind)]
    return {
        "over",
        "reload",
        "new-seed",
        "next-fault",
        "manual",
        UNDO_ID,
        *faults,
        *([] if source.starts_programs else ["stderr"]),
    }


async def _serve(app: App[Any], live: RealTimeRun) -> None:
    """Serve `live`. The application owns this task, because the screen is replaced when the run starts over."""
    await live.serve()
    if live.error is not None:
        app.notify(str(live.error), title="Run ended", severity="error")  # seen if the user is asked
        app.exit()
        return
    for screen in app.screen_stack:
        if isinstance(screen, RealTimeScreen):
            screen.inform(live.source.ended_notice, title="Run ended")
            screen.draw(everything=True)


class RealTimeScreen(LiveScreen):
    """Serves the run of `driver` while it is open. An error that ends the run also ends the application."""

    ACTIONS = (*LIVE, *REAL_TIME)
    BINDINGS = bindings(REAL_TIME)

    def __init__(self, driver: FollowingDriver, session: Session) -> None:
        # The footer, the help and the palette omit these actions. Their keys still say why they do not work.
        refused = _refused_actions(driver.live.source)
        self.ACTIONS = tuple([action for action in self.ACTIONS if action.id not in refused])
        super().__init__(driver, session)
        self._follower = driver
        self._live = driver.live
        self._has_warned_about_pause = False
        self._is_first = True
        self._is_replaced = False

    def copy_view_from(self, other: LiveScreen) -> None:
        """Take over from the screen that showed the run before it started over."""
        super().copy_view_from(other)
        self._is_first = False
        self.sim.apply(vocabulary.Stop())
        for condition in other.sim.stops.conditions:
            self.sim.apply(vocabulary.Stop(condition))
        self.sim.stops.load(other.sim.stops.state())

    def on_mount(self) -> None:
        if self._is_first:  # A task that started here would keep this screen alive through its context.
            self.app.call_later(self.app.run_worker, partial(_serve, self.app, self._live), group="real-time")

    def on_unmount(self) -> None:
        if not self._is_replaced:
            self._live.finish()

    def _replace_if_outdated(self) -> None:
        """Show the new run in a new screen, unless the user is reading the old history or is typing."""
        follower = self._follower
        if not (follower.is_outdated and follower.is_following) or self._is_replaced:
            return
        if self.app.screen is self and not any(prompt.is_open for prompt in self._prompts):
            self._is_replaced = True
            recording = self.lifecycle.recording
            notice = f"The history has reached its limit, so {recording.file} ends here. Save again to continue."
            app_services(self.app).play(self.session)
            if recording.is_active and not self._live.is_recorded:
                self.app.call_after_refresh(self.app.notify, notice, timeout=30)
            if clause := self._live.recording_notice:
                self.app.call_after_refresh(self.app.notify, f"History limit reached: {clause}.", timeout=30)

    def draw(self, *, everything: bool = False) -> None:
        super().draw(everything=everything)
        if self._follower.is_outdated:
            self.app.call_later(self._replace_if_outdated)
        warning = self._live.source.pause_warning
        if warning and self._live.is_paused and not self._has_warned_about_pause:
            self._has_warned_about_pause = True
            self.inform(warning, title="Paused", timeout=10)

    @property
    def unavailable_actions(self) -> frozenset[str]:
        unavailable = super().unavailable_actions
        if self.driver.runs.is_at_end:
            unavailable |= {"pause", "step"}
        elif self._follower.is_outdated:
            unavailable -= {"end"}
        crash = vocabulary.Crash(Selector((SelectorTerm(self.selection.agent_name),)))
        return unavailable if self.accepts(crash) else unavailable | {"crash"}

    def accepts(self, command: vocabulary.Command) -> bool:
        """Return whether the source accepts `command`. It may control only some of the programs."""
        try:
            self._live.source.check_command(command, self._live.sim)
        except CommandError:
            return False
        return True

    def _run_fault_action(self, action_id: str, action: Callable[[], None]) -> None:
        """Call `action`, or say why this kind of fault cannot be applied now."""
        if reason := self._live.source.refusal(FAULT_ACTIONS[action_id]):
            self.refuse(reason)
        elif self._live.is_live and not self._follower.is_at_present and not self.driver.runs.refusal:
            self.refuse(PAST_IS_FIXED, advice="Press {end} to return there.")
        else:
            action()

    def action_crash(self) -> None:
        self._run_fault_action("crash", super().action_crash)

    def action_restart(self) -> None:
        self._run_fault_action("restart", super().action_restart)

    def action_partition(self) -> None:
        self._run_fault_action("partition", super().action_partition)

    def action_heal(self) -> None:
        self._run_fault_action("heal", super().action_heal)

    def action_links(self) -> None:
        self._run_fault_action("links", super().action_links)

    def action_byzantine(self) -> None:
        self._run_fault_action("misbehave", super().action_byzantine)

    def action_standard_error(self) -> None:
        if logs := self._live.source.standard_error():
            self.open_dialog(StandardErrorDialog(logs, self.selection.agent_name))
        else:
            self.inform("No program has been started, so there is no standard error to show.")

    def open_command_form(self, form: CommandForm) -> None:
        if isinstance(self._live.sim.scenario, ProxiedTraffic) and form.name == "fault":
            self.commands.open_dialog(MessageFaultDialog())
        else:
            super().open_command_form(form)

    def action_list_actions(self) -> None:
        """Break the next call like the selected one. Without a selected call, list the actions."""
        scenario, call = self._live.sim.scenario, self.selection.open_call()
        if call is None or not isinstance(scenario, ProxiedTraffic):
            super().action_list_actions()
        elif self.refuse_if_read_only():
            return
        elif advice := fault_refusal(call.row):
            self.refuse(advice=advice)
        else:
            self.commands.open_dialog(BreakCallDialog(call.row, is_http=scenario.is_http))

    @property
    def can_break_calls(self) -> bool:
        return isinstance(self._live.sim.scenario, ProxiedTraffic) and self._live.is_live

    def action_toggle_pause(self) -> None:
        if self.driver.runs.is_at_end:
            self.inform(self._live.source.ended_notice, title="Run ended")
        else:
            super().action_toggle_pause()

    def action_step(self) -> None:
        if self._follower.is_at_present:
            self.driver.paused = True
            self.inform(NO_STEP, advice="Press {pause} to resume.")
        else:
            super().action_step()

    def action_reset(self) -> None:
        self.refuse(NO_RESET)

    def action_new_seed(self) -> None:
        self.refuse(NO_RESET)

    def _leave_run(self) -> None:
        self._live.finish()
        super()._leave_run()
