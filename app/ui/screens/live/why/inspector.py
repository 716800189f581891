"""The inspector: the state, timers, messages and recent events of one agent, or of two side by side."""

from typing import NamedTuple

from msgspec.structs import replace
from textual import events
from textual.app import ComposeResult
from textual.containers import Vertical
from textual.screen import ModalScreen

from app.ui.bindings.actions import BY_ID, FAULTS, INSPECT, INSPECT_FAULTS, LIVE, Action, bindings
from app.ui.screens.help.scenario_sections import Topic
from app.ui.screens.help.screen import HelpScreen
from app.ui.screens.key_hints import KeyHints, bound_keys
from app.ui.screens.live.controls.playback import PlaybackController
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from engine.base.viewdata.panes import Inspection, Item, StateChange
from engine.views.causal_chains import last_event_of_agent
from engine.views.messages.effects import effects_of
from engine.views.messages.log import log_line
from engine.views.state import state_of
from widgets.inspector.pane import Inspector

REFRESH_INTERVAL_S = 0.25


class _EarlierState(NamedTuple):
    """The state of an agent before an event, and what the event changed.

    `key` is the branch, the agent and the index of that event.
    """

    key: tuple[int, int, int]
    state: tuple[Item, ...]
    changes: tuple[StateChange, ...]


class InspectScreen(ModalScreen[None]):
    """Shows an agent while the run continues behind it.

    A second column can show another agent, the same agent on another side, or a pinned earlier state.
    """

    BINDINGS = bindings(INSPECT)

    def __init__(self, host: ScreenHost, run: ShownRun, playback: PlaybackController, agent: int) -> None:
        super().__init__()
        self._host = host
        self._shown_run = run
        self._playback = playback
        self._agent = agent
        self._second_agent: int | None = None
        self._other_side = 0  # counted among the sides that are not selected
        self._pinned: Inspection | None = None
        self._shown_version: tuple[int, int, int, bool] | None = None
        self._earlier: _EarlierState | None = None

    def compose(self) -> ComposeResult:
        with Vertical(id="inspect-box"):
            yield Inspector(id="inspector")
        yield KeyHints(self._available_actions())

    def _available_actions(self) -> tuple[Action, ...]:
        """Return the inspector's actions, and the faults whose keys it leaves free, if the run accepts faults."""
        taken = {key for action in INSPECT for key in bound_keys(self.app, action)}
        faults = () if self._shown_run.driver.runs.refusal else INSPECT_FAULTS
        *actions, show_help = INSPECT
        return (*actions, *[one for one in faults if taken.isdisjoint(bound_keys(self.app, one)[:1])], show_help)

    def on_mount(self) -> None:
        self._show()
        self.set_interval(REFRESH_INTERVAL_S, self._show_if_changed)
        self.query_one(Inspector).focus()

    def _run_version(self) -> tuple[int, int, int, bool]:
        """Return a value that changes whenever the inspection may have changed."""
        sim = self._shown_run.sim
        return sim.events, sim.now, sim.trace.note_count, self._shown_run.driver.paused

    def _show_if_changed(self) -> None:
        if self._run_version() != self._shown_version:
            self._show()

    def _show(self) -> None:
        if not self.is_current:
            return
        framer = self._shown_run.framer
        self._shown_version = self._run_version()
        present = framer.sim.present()
        if self._agent not in present:  # it has left, or the run went back to before it joined
            self.dismiss()
            return
        if self._second_agent not in present:
            self._second_agent = None
        inspector = self.query_one(Inspector)
        current = framer.inspect(self._agent)
        if self._pinned is not None:
            inspector.show(self._pinned, current)
        elif self._second_agent is not None:
            inspector.show(current, framer.inspect(self._second_agent))
        else:
            counterpart = framer.inspect_in_other_run(self._agent, self._other_side)
            inspector.show(current if counterpart else self._with_last_change(current), counterpart)

    def _with_last_change(self, inspection: Inspection) -> Inspection:
        """Add the agent's state before its last event. That needs a replay, so it is done only while paused."""
        sim, driver = self._shown_run.sim, self._shown_run.driver
        index = last_event_of_agent(sim.trace, self._agent)
        event = sim.trace.event(index)
        if not driver.paused or event is None or driver.sim is not sim:
            return inspection
        key = (driver.history.branch.number, self._agent, index)
        if self._earlier is None or self._earlier.key != key:
            earlier = driver.history.simulation_at(index - 1)
            existed = self._agent < len(earlier.agents)
            state = state_of(earlier, earlier.agents[self._agent]) if existed else ()
            changes = effects_of(index, self._agent, driver.history.simulation_at).changes
            self._earlier = _EarlierState(key, state, changes)
        _, state, changes = self._earlier
        return replace(inspection, before=state, changed_by=log_line(sim, event), changes=changes)

    # Choosing what is shown

    def action_next_agent(self, step: int) -> None:
        """Show the next (1) or the previous (-1) agent. If two agents are shown, change the second."""
        if self._second_agent is None:
            self._agent = self._adjacent_agent(self._agent, step)
            self._pinned = None
        else:
            self._second_agent = self._adjacent_agent(self._second_agent, step)
            if self._second_agent == self._agent:
                self._second_agent = self._adjacent_agent(self._second_agent, step)
        self._show()

    def _adjacent_agent(self, agent: int, step: int) -> int:
        present = self._shown_run.sim.present()
        return present[(present.index(agent) + step) % len(present)]

    def action_compare(self) -> None:
        """Cycle the second column: this agent on each further side, then a similar agent, then the initial view."""
        had_second_agent = self._second_agent is not None
        self._second_agent = None
        self._pinned = None
        if had_second_agent:
            self._other_side = 0
        elif self._shown_run.framer.inspect_in_other_run(self._agent, self._other_side + 1):
            self._other_side += 1
        else:
            self._other_side = 0
            self._second_agent = self._similar_agent()
        self._show()

    def _similar_agent(self) -> int | None:
        """Return the next agent with the same role, or else with any role."""
        sim = self._shown_run.sim
        others = [agent for agent in sim.present() if agent != self._agent]
        candidates = [agent for agent in others if sim.agents[agent].role == sim.agents[self._agent].role] or others
        later = [agent for agent in candidates if agent > self._agent]
        return next(iter(later or candidates), None)

    def action_toggle_pin(self) -> None:
        """Pin the current state to compare it with later states, or unpin it."""
        self._pinned = self._shown_run.framer.inspect(self._agent) if self._pinned is None else None
        self._second_agent = None
        self._show()

    def action_copy(self) -> None:
        """Copy the marked text, or else the whole inspection."""
        self.app.copy_to_clipboard(self.get_selected_text() or self.query_one(Inspector).full_text)

    def action_help(self) -> None:
        topic = Topic(type(self._shown_run.scenario), self._shown_run.sims, "Close the inspector to use these keys.")
        self.app.push_screen(HelpScreen(self._available_actions(), topic, pane=Inspector))

    def action_close(self) -> None:
        self.dismiss()

    # Faults

    async def on_key(self, event: events.Key) -> None:
        """Answer a fault key of the live screen, unless the inspector has its own use for that key."""
        action = next((one for one in LIVE if one.group == FAULTS and event.key in bound_keys(self.app, one)), None)
        if action is None or event.key in self.active_bindings:
            return
        event.stop()
        if any(action.id == one.id for one in INSPECT_FAULTS):
            await self.run_action(action.action)
        elif action.id == "next-fault":  # its offer is in view, and the inspector would hide its story
            self.dismiss()
            self.app.call_later(self.app.screen.run_action, action.action)
        elif not self._host.refuse_if_read_only():
            advice = f"Press {BY_ID['inspect.close'].target} to close it, then {action.target}."
            self._host.refuse(f"“{action.label}” is not available in the inspector.", advice=advice)

    def action_crash(self) -> None:
        if not self._host.refuse_if_read_only():
            self._host.faults.crash_agent(self._shown_run.agent_name(self._agent))
            self._show()

    def action_restart(self) -> None:
        if not self._host.refuse_if_read_only():
            self._host.faults.restart_agent(self._shown_run.agent_name(self._agent))
            self._show()

    # Time

    def action_toggle_pause(self) -> None:
        self._playback.toggle_pause()
        self._show()

    def action_step(self) -> None:
        self._playback.step()
        self._show()

    def action_step_back(self) -> None:
        self._playback.step_back()
        self._show()
