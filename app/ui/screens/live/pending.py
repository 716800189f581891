"""The keys of the pending view, and manual mode. They only give commands, so the run records what they do."""

from app.ui.screens.live.controls.commands import CommandController
from app.ui.screens.live.controls.playback import PlaybackController
from app.ui.screens.live.controls.screen_state import ScreenState
from app.ui.screens.live.controls.selection import SelectionController
from app.ui.screens.live.dialogs.edit_message import EditMessageDialog
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.layout.layout import LayoutController
from app.ui.screens.live.layout.panes import LivePanes
from app.ui.screens.live.shown_run import ShownRun
from app.ui.screens.live.why.causes import CauseController
from engine.base.commands import vocabulary as c
from engine.base.commands.values import ANY_KIND, MessagePattern, TimerPattern
from engine.base.errors import CommandError
from engine.base.viewdata.panes import PendingItem
from engine.runtime.events import KIND, MESSAGE, NUMBER, TIME, Kind
from engine.runtime.execution.matching import ARRIVING
from engine.runtime.execution.message_edits import editable_fields
from engine.runtime.execution.naming import EventCommands, find_pending
from scenarios.registry import REAL_TIME_SCENARIOS

MESSAGE_VERBS = ("drop", "duplicate", "edit")
"""The actions that do not apply to a timer."""


class PendingController:
    """Turns the keys of the pending view into commands, and runs the events that these release.

    A run is in manual mode while it holds all messages and timers, so a script or a rewind can also start the mode.
    """

    def __init__(
        self,
        host: ScreenHost,
        run: ShownRun,
        panes: LivePanes,
        *,
        layout: LayoutController,
        selection: SelectionController,
        commands: CommandController,
        playback: PlaybackController,
        causes: CauseController,
    ) -> None:
        self._host = host
        self._run = run
        self._panes = panes
        self._messages = panes.messages
        self._list = panes.messages.pending
        self._layout = layout
        self._selection = selection
        self._commands = commands
        self._playback = playback
        self._causes = causes
        self._is_real_time = run.scenario.name in REAL_TIME_SCENARIOS
        self._before_manual_mode: ScreenState | None = None
        self.was_manual_before_undo: bool | None = None
        """The mode before an undo that the screen has yet to follow, or None."""

    @property
    def is_manual(self) -> bool:
        """Whether the run is in manual mode."""
        return self._run.sim.holds.holds_everything

    def key_labels(self) -> dict[str, str]:
        """Return the labels that differ from the default ones at the moment, by action id."""
        item = self._list.selected
        labels = {"manual": "Auto"} if self.is_manual else {}
        if item is not None and item.is_timer:
            labels["pending.deliver"] = "Fire"
        if item is not None and item.is_held and not self.is_manual:
            labels["pending.hold"] = "Unhold"
        return labels

    def unavailable_keys(self) -> frozenset[str]:
        """Return the ids of the view's keys that would have no effect now."""
        item = self._list.selected
        verbs = {"hold"} if self.is_manual or self._is_real_time else set()
        if item is None or item.is_timer or self._run.driver.runs.refusal:
            verbs.update(MESSAGE_VERBS)
        if item is None or self._run.driver.runs.refusal:
            verbs.update(("deliver", "hold"))
        if item is None:
            verbs.add("open")
        return frozenset([f"pending.{verb}" for verb in verbs])

    # Manual mode

    def toggle_manual_mode(self) -> None:
        """Hold everything, pause and show the view. In manual mode, end all holds and restore the screen."""
        if self._host.refuse_if_read_only():
            return
        try:
            if self.is_manual:
                self._leave_manual_mode()
            else:
                self._enter_manual_mode()
        except CommandError as error:
            self._host.refuse(error.message)
        self._host.draw(everything=True)

    def _enter_manual_mode(self) -> None:
        """Hold everything. A message that is selected in a sequence diagram stays selected in the view."""
        self._before_manual_mode = ScreenState(self._host, self._run, self._panes, self._layout, self._selection)
        self._pause()
        self._give(c.Hold(MessagePattern(ANY_KIND)))
        self._give(c.Hold(TimerPattern()))
        while self._is_start_due() and self._run.driver.step():  # an agent has no timers until it has started
            pass
        item = self._selection.item
        noun, _, number = ("" if item is None else item.key).partition(" ")
        self._layout.show_messages_view("pending")
        if not (noun in ("message", "timer") and number.isdecimal() and self._list.select(int(number))):
            self._list.select_new_message()
        self._selection.select_in_pane(self._messages)

    def _leave_manual_mode(self) -> None:
        self._give(c.Unhold())
        self._selection.deselect_items()
        self._restore_screen()

    def _restore_screen(self) -> None:
        """If manual mode has ended, put the screen back as it was when the user started the mode."""
        if self._before_manual_mode is not None and not self.is_manual:
            self._before_manual_mode.restore()
            self._before_manual_mode = None

    def follow_undo(self) -> None:
        """Once an undo is complete, show manual mode if it has returned, or restore the screen if it has ended."""
        if self.was_manual_before_undo is None or self._run.driver.is_seeking:
            return
        was_manual, self.was_manual_before_undo = self.was_manual_before_undo, None
        if was_manual:
            self._restore_screen()
        elif self.is_manual:
            self._before_manual_mode = ScreenState(self._host, self._run, self._panes, self._layout, self._selection)
            self._pause()
            self._layout.show_messages_view("pending")
            self._list.select_new_message()
            self._selection.select_in_pane(self._messages)

    def explain_escape(self) -> None:
        """Name the key that ends manual mode. Escape does not, because that would release what the user holds."""
        if self.is_manual and not self._run.driver.runs.refusal:
            self._host.inform(advice="Press {manual} to leave manual mode and release all messages and timers.")

    def _is_start_due(self) -> bool:
        sim = self._run.driver.sim
        upcoming = next(iter(sim.calendar), None)
        return upcoming is not None and upcoming[KIND] == Kind.START and upcoming[TIME] <= sim.now

    # Selecting

    def follow_selection(self) -> None:
        """Pause the run, so that the item that the user has selected stays pending."""
        self._pause()
        self._selection.select_in_pane(self._messages)

    def select_message(self, number: int) -> None:
        """Pause the run, and select the message with this number in the view."""
        self._pause()
        self._undo_arrival(number)
        self._layout.show_messages_view("pending")
        if self._list.select(number):
            self._selection.select_in_pane(self._messages)
        elif find_pending(self._run.sim, number) is None:
            self._host.inform(f"m{number} has arrived or is lost. These messages and timers are still pending.")
        else:
            self._host.inform(f"m{number} is not in this list.", advice="Press {filter} to filter by its receiver.")

    def _undo_arrival(self, number: int) -> None:
        """Rewind to just before the message arrived, if it did so between its last drawing and the click."""
        sim = self._run.sim
        if self._is_real_time or sim is not self._run.driver.sim or find_pending(sim, number) is not None:
            return
        arrivals = (index for index, event in sim.trace.ring.newest() if event[NUMBER] == number)
        if (index := next(arrivals, 0)) and (event := sim.trace.ring.at(index)) and event[KIND] in ARRIVING:
            self._run.driver.go_to(index - 1)

    def _pause(self) -> None:
        if not self._is_real_time:
            self._run.driver.paused = True

    # Acting on the selection

    def act(self, verb: str) -> None:
        """Deliver, drop, hold, duplicate, edit or open the selected item, or say why that is not possible."""
        item = self._list.selected
        if item is None:
            self._host.inform("Select a message or a timer first, with the arrow keys or a click.")
        elif verb == "open":
            self._causes.inspect_selection()
        elif not self._host.refuse_if_read_only():
            try:
                self._change(item, verb)
            except CommandError as error:
                self._host.refuse(error.message)
            self._host.draw(everything=True)

    def _change(self, item: PendingItem, verb: str) -> None:
        target = self._commands_for(item, verb)
        if verb == "deliver":
            self._deliver(target)
        elif verb == "hold" and self.is_manual:
            self._host.refuse("Manual mode holds everything.", advice="Press {manual} to leave it.")
        elif verb == "edit":
            self._open_edit_dialog(item, target)
        else:
            self._give({"drop": target.drop, "duplicate": target.duplicate, "hold": target.toggle_hold}[verb]())
            self._run_released_events()

    def _commands_for(self, item: PendingItem, verb: str) -> EventCommands:
        """Return the commands on `item`. Raise CommandError if `verb` does not apply to it."""
        sim = self._run.sim
        event = find_pending(sim, item.number)
        if event is None:
            raise CommandError(f"{item.label} is no longer pending.")
        if sim is not self._run.driver.sim:
            raise CommandError("Only the messages and timers of the first side can be changed.")
        if item.is_timer and verb in MESSAGE_VERBS:
            raise CommandError(f"Cannot {verb} a timer. Fire it or hold it instead.")
        return EventCommands(sim, event, by_number=self._is_real_time or self._run.is_side_by_side)

    def _deliver(self, target: EventCommands) -> None:
        sim = self._run.sim
        release = sim.holds.released.get(target.event[NUMBER])
        if release is None or release.due > sim.now:  # a rewind can stop between a command and its event
            self._give(target.deliver_or_fire())
        if self._is_real_time:
            return
        self._pause()
        while find_pending(sim, target.event[NUMBER]) is not None and self._step_if_due():
            pass
        self._host.draw(everything=True)
        self._list.select_new_message()
        self._selection.select_in_pane(self._messages)

    def _run_released_events(self) -> None:
        while self._run.driver.paused and self._run.sim.holds.has_release_due and self._step_if_due():
            pass

    def _step_if_due(self) -> bool:
        """Run the next event if it is due now, and summarize it in the status line. Return whether one ran."""
        sim = self._run.sim
        events, upcoming = sim.events, next(iter(sim.calendar), None)
        if upcoming is not None and upcoming[TIME] <= sim.now:
            self._playback.step_without_drawing()
        return sim.events > events

    def _open_edit_dialog(self, item: PendingItem, target: EventCommands) -> None:
        values = editable_fields(target.event[MESSAGE])
        if not values:
            raise CommandError(f"{item.label} has no field that can be edited.")
        self._pause()
        self._commands.open_dialog(EditMessageDialog(f"{item.label} {item.sender} → {item.agent}", values, target))

    def _give(self, command: c.Command) -> None:
        text = str(command)
        if (name := text.partition(" ")[0]) in self._commands.specs:
            raise CommandError(f"This key needs the command {name}, which the scenario replaces with its own.")
        self._commands.run(text)
