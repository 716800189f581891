"""The selection of the live screen. All panes share it, and only one item is selected at a time."""

from typing import Literal, NamedTuple

from app.ui.bindings.actions import LIST_ID
from app.ui.screens.live.bottom.selection_line import DETAILS, SelectionSummary
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.layout.layout import LayoutController
from app.ui.screens.live.layout.layout_presets import AGENTS, EVENTS, MAIN_VIEW, MESSAGES, METRICS
from app.ui.screens.live.layout.panes import LivePanes
from app.ui.screens.live.shown_run import ShownRun
from engine.base.duration import brief_duration
from engine.base.viewdata.formatting import WHOLE_RUN
from engine.base.viewdata.main_view import OpenedCall
from engine.declarations.items import item_names
from engine.runtime.trace.trace import TraceEvent, event_label
from engine.simulation import Simulation
from engine.tools.explanation.histories.created_items import CreatedItem
from engine.tools.explanation.histories.item_entries import Mention, mention_in_line, mention_in_message
from engine.views.details import find_message
from engine.views.messages.log import format_event
from scenarios.guides import declared_guide
from widgets.kit.text import format_count, format_seconds
from widgets.messages.pending import describe_state


class SelectedItem(NamedTuple):
    """A selection other than an agent. `event` is the index of the event that explains it, or 0 if none is known."""

    kind: Literal["main view", "message", "pending", "metric", "event", "violation"]
    key: str = ""
    event: int = 0


class TraceTarget(NamedTuple):
    """The subject of a causal trace: its description, its key in the main view, and the index of its last event."""

    description: str
    key: str
    event: int


class SelectionController:
    """Keeps the selection consistent across the panes. If an item is selected, the fault keys act on its agent."""

    def __init__(self, host: ScreenHost, run: ShownRun, panes: LivePanes, layout: LayoutController) -> None:
        self._host = host
        self._run = run
        self._panes = panes
        self._layout = layout
        self._marked_role = ""  # kept here, because a rewind can remove the marked agent from the run
        self._invariant = ""  # the name of the selected violation
        self.marked_agent = run.sim.ids.get(declared_guide(type(run.sim.scenario)).selected_agent)
        """The agent that the panes mark. Use `agent` for the one that a key acts on."""
        self.has_chosen_agent = False
        """Whether the user has selected an agent. Until then, the marked agent is only a default."""
        self.traced: TraceTarget | None = None
        """The target whose causes the panes currently number. Changing the selection clears it."""
        self._created: CreatedItem | None = None
        self._named: tuple[object, str] = (None, "")  # a selection, and the item that it named when it was made
        if run.session.found and run.sim.events and (event := run.find_event(run.sim.events)):
            self.marked_agent = run.sim.ids.get(event.agent)  # so that `w` explains the violation that a hunt found

    def copy_from(self, other: SelectionController) -> None:
        """Start with the agent that is selected on another screen."""
        self.marked_agent = other.marked_agent

    # Reading the selection

    @property
    def agent(self) -> int:
        """The id of the agent that keys act on. Reading it also marks that agent in all panes.

        The cursor of the focused pane comes first, because a key can arrive before the pane's message does. If the
        agent has left, another of its role replaces it.
        """
        sim, panes = self._run.sim, self._panes
        present = sim.present()
        if self.marked_agent is not None and self.marked_agent not in present:
            self._replace_marked_agent(self.marked_agent, present)
        preferred = self.marked_agent
        item = self.item
        if item is not None and item.kind == "pending" and (pending := panes.messages.selected_pending):
            preferred = sim.ids.get(pending.agent, preferred)
        elif item is not None and item.event:
            if event := self._run.find_event(item.event):
                preferred = sim.ids.get(event.agent, preferred)
        elif panes.agents.has_focus_within:
            preferred = panes.agents.selected_agent
        elif panes.messages.network.has_focus:
            preferred = panes.messages.network.selected
        candidates = (preferred, self.marked_agent, panes.agents.selected_agent)
        agent = next((agent for agent in candidates if agent is not None and agent in present), present[0])
        if agent != self.marked_agent:
            self.mark_agent(agent)
        return agent

    @property
    def agent_name(self) -> str:
        return self._run.agent_name(self.agent)

    @property
    def item(self) -> SelectedItem | None:
        """The selected item, or None if only an agent is selected.

        Two panes have a selection until the message of the newer one is handled. The current pane wins.
        """
        sim, panes = self._run.sim, self._panes
        items: dict[int, SelectedItem] = {}
        for view in panes.main_views:
            if view.selected and view.selected not in sim.ids:
                items[MAIN_VIEW] = SelectedItem("main view", view.selected)
        if index := panes.messages.selected_event:
            items[MESSAGES] = SelectedItem("event", event=index)
        elif message := panes.messages.selected_in_flight:
            items[MESSAGES] = SelectedItem("message", f"message {message.number}", message.cause or 0)
        elif pending := panes.messages.selected_pending:
            noun = "timer" if pending.is_timer else "message"
            items[MESSAGES] = SelectedItem("pending", f"{noun} {pending.number}", pending.cause)
        if panes.events.selected_event:
            items[EVENTS] = SelectedItem("event", event=panes.events.selected_event)
        if panes.metrics.selected_metric is not None:
            items[METRICS] = SelectedItem("metric", panes.metrics.selected_metric.name)
        if violation := sim.invariant_checker.broken.get(self._invariant):
            items[AGENTS] = SelectedItem("violation", self._invariant, violation.index)
        return items.get(self._layout.current) or next(iter(items.values()), None)

    @property
    def mention(self) -> Mention | None:
        """The selected line of Events or message, if it names a piece of work and its causes are not numbered."""
        sim, item = self._run.sim, self.item
        if line := self._panes.events.selected_line:
            return mention_in_line(sim, line)
        if item is None or self.traced is not None:
            return None
        word, _, number = item.key.partition(" ")
        if word == "message" and number.isdigit():
            return mention_in_message(sim, find_message(sim, int(number)))
        return mention_in_message(sim, sim.trace.raw_event(item.event)) if item.kind == "event" else None

    @property
    def named_item(self) -> str:
        """The item that the selected line of Events or message is about, even after that has left the trace; or ""."""
        sim, line = self._run.sim, self._panes.events.selected_line
        selection = self.item, line and line.note
        if selection != self._named[0]:
            mention = self.mention
            name = item_names(mention.payload, sim.name_of(mention.author), sim.name_of).items[0] if mention else ""
            self._named = selection, name
        return self._named[1]

    @property
    def offered_item(self) -> CreatedItem | None:
        """The item that the user has just created, while the footer offers its history."""
        return self._created if self._created and self._created.exists_in(self._run.sim) else None

    def summary(self) -> SelectionSummary:
        """Describe the selection for the selection line. The key for the history of a piece of work comes first."""
        summary = self._describe_selection()
        if self.mention is None:
            return summary
        others = [action_id for action_id in summary.actions if action_id != "why"]
        return summary._replace(actions=("why", *others), has_history=True)

    def _describe_selection(self) -> SelectionSummary:
        run, sim = self._run, self._run.sim
        agent = self.agent
        item = self.item
        name = run.agent_name(agent)
        fault = "restart" if sim.lifecycle.is_down(agent) else "crash"
        is_traced = self.traced is not None
        if item is None:
            relevant = {"why": is_traced, fault: run.driver.runs.next_branch, "stage": run.is_side_by_side}
            actions = tuple([action_id for action_id, is_relevant in relevant.items() if is_relevant])
            difference = self._panes.agents.difference_of(agent) if self._panes.is_shown(AGENTS) else ""
            facts = " · ".join(filter(None, (difference, run.framer.summarize_agent(agent))))
            return SelectionSummary(name, facts, actions, is_traced=is_traced)
        explain = ("why",) if is_traced else ("why", "inspect")
        actions = (fault, *explain)
        if item.kind == "main view":
            lines = self.main_view_description(item.key)
            if self._panes.main_view_with_selection(item.key).body.opens_items and not is_traced:
                actions = ("inspect", *([LIST_ID] if self._host.can_break_calls else []), "why")
                return SelectionSummary(lines[0], " ".join(lines[1:2]), actions, name, enter_label="Open", main_keys=2)
            return SelectionSummary(lines[0], " ".join(lines[1:2]), actions, name, is_traced)
        if item.kind == "message" and (message := self._panes.messages.selected_in_flight):
            detail = f"{message.sender} → {message.receiver}, arrives in {brief_duration(message.time - sim.now)}"
            return SelectionSummary(f"{message.label} m{message.number}", detail, actions, name, is_traced)
        if item.kind == "pending" and (pending := self._panes.messages.selected_pending):
            state = describe_state(pending, self._panes.messages.pending.view)
            if pending.is_timer:
                return SelectionSummary(pending.label, f"timer of {name} · {state}", (fault, "why"), name, is_traced)
            detail = f"{pending.sender} → {pending.agent} · {state}"
            return SelectionSummary(f"{pending.label} m{pending.number}", detail, (fault, "why"), name, is_traced)
        if item.kind == "metric" and (metric := self._panes.metrics.selected_metric):
            detail = " ".join(filter(None, (metric.value, metric.unit, metric.period)))
            detail += f", {metric.whole_run} {WHOLE_RUN}" if metric.whole_run else ""
            detail += f", theory {metric.theory}" if metric.theory else ""
            return SelectionSummary(metric.label, detail, (fault, "zoom", "face"), name)
        if item.kind == "violation":
            violation = sim.invariant_checker.broken[item.key]
            enter_label = DETAILS if sim.events == violation.index else "Go there"
            detail = f"violated at {format_seconds(violation.time)}s: {violation.detail}"
            return SelectionSummary(f"✗ {item.key}", detail, (*reversed(explain), fault), name, is_traced, enter_label)
        event = run.find_event(item.event)
        detail = "" if event is None else summarize_event(sim, event)
        return SelectionSummary(f"event {format_count(item.event)}", detail, actions, name, is_traced)

    def main_view_description(self, key: str) -> tuple[str, ...]:
        """Return the name of the selected main-view item `key`, followed by the lines that describe it."""
        return self._panes.main_view_with_selection(key).body.selection_details

    def open_call(self) -> OpenedCall | None:
        """Return the call that is selected in the main view, with its messages, or None."""
        item = self.item
        if item is None or item.kind != "main view":
            return None
        return self._panes.main_view_with_selection(item.key).body.open_selection()

    # Changing the selection

    def offer_history(self, item: CreatedItem) -> None:
        """Let `item` take the place of any selected one, until the user selects something or focuses a pane."""
        self.deselect_items()
        self._created = item

    def end_offer(self) -> bool:
        """Stop offering the history of a created item. Return False if none was offered."""
        was_offered, self._created = self.offered_item is not None, None
        if was_offered:
            self._host.draw_selection()
        return was_offered

    def mark_agent(self, agent: int) -> None:
        """Mark `agent` in all panes. A selected item stays selected."""
        self.marked_agent = agent
        if agent < len(self._run.sim.agents):
            self._marked_role = self._run.sim.agents[agent].role
        self._panes.agents.select(agent)
        self._panes.messages.network.selected = agent
        for view in self._panes.main_views:
            view.body.highlight_agent(self._run.agent_name(agent))

    def _replace_marked_agent(self, gone: int, present: list[int]) -> None:
        """Mark the nearest agent with the role of the agent `gone`, or else the nearest of any role, and say so."""
        sim = self._run.sim
        agent = min(present, key=lambda one: (sim.agents[one].role != self._marked_role, abs(one - gone), -one))
        self.mark_agent(agent)
        if gone in sim.lifecycle.left:
            self._host.inform(f"{sim.names[gone]} has left. {sim.names[agent]} is now selected.")

    def select_agent(self, agent: int) -> None:
        """Make `agent` the only selection, and redraw. A comparison also lists agents that only its other run has."""
        if agent not in range(len(self._run.sim.agents)):
            return
        self.deselect_items()
        self.has_chosen_agent = True
        self.mark_agent(agent)
        self._redraw()

    def ensure_agent(self, agent: int) -> None:
        """Select `agent` unless it is selected already, in which case its trace stays."""
        if agent != self.marked_agent:
            self.deselect_items()
            self.mark_agent(agent)

    def select_in_pane(self, pane: object) -> None:
        """Make the item that the user selected in `pane` the only selection, and redraw."""
        self.deselect_items(except_in=pane)
        self._redraw()

    def select_in_main_view(self, key: str) -> None:
        """Make the main-view item `key` the only selection, and mark its agent."""
        sim = self._run.sim
        view = self._panes.main_view_with_selection(key)
        self.deselect_items(except_in=view)
        agent = sim.ids.get(key)
        if agent is None:
            agent = view.body.selection_owner
        else:
            self.has_chosen_agent = True
        if agent is not None and agent not in sim.lifecycle.left:
            self.mark_agent(agent)
        self._host.draw(everything=True)

    def select_next_violation(self) -> None:
        """Select the next violated invariant, and scroll Events to it."""
        checker = self._run.sim.invariant_checker
        names = sorted(checker.broken, key=lambda name: checker.broken[name].index)
        if not names:
            self._host.inform(self._no_violation_reason())
            return
        position = names.index(self._invariant) + 1 if self._invariant in names else 0
        self.deselect_items()
        self._invariant = names[position % len(names)]
        self._panes.events.scroll_to_event(checker.broken[self._invariant].index)
        self._redraw()

    def _no_violation_reason(self) -> str:
        hunted = self._run.session.found
        if hunted in self._run.sim.invariant_checker.unmet_liveness():
            return f"{hunted} is still pending. No single event violated it."
        elsewhere = [name for sim in self._run.sims for name in sim.invariant_checker.broken]
        return f"{elsewhere[0]} is violated on another side." if elsewhere else "No invariant is violated."

    def deselect_items(self, except_in: object = None) -> bool:
        """Clear the trace, and the selected items of all panes but `except_in`. Return whether one was selected."""
        panes = self._panes
        had_item = self.item is not None or any(view.selected for view in panes.main_views)
        for pane in (*panes.main_views, panes.messages, panes.metrics, panes.events):
            if pane is not except_in:
                pane.clear_selection()
        self._invariant = ""
        self._clear_trace()
        self.end_offer()
        return had_item

    def release_main_view(self) -> None:
        """Clear the selection if the main view follows it, so that the view returns to the story's subject."""
        if any(view.follows_selection for view in self._panes.main_views):
            self.deselect_items()
            self._host.draw(everything=True)

    def clear(self) -> bool:
        """Clear the trace or, if there is none, the selected item. Return False if there was neither."""
        if self.traced is not None or self._panes.messages.sequence.causal_path:
            self._clear_trace()
        elif self.offered_item is not None or not self.deselect_items():
            return False
        self._host.draw(everything=True)
        return True

    def _clear_trace(self) -> None:
        self.traced = None
        self._panes.messages.sequence.causal_path = ()
        self._run.framer.forget_causes()

    def _redraw(self) -> None:
        """Update the selection line, and all panes if the next frame would come too late."""
        self._host.draw_selection()
        if self._run.driver.paused or self._panes.messages.view_name == "sequence":
            self._host.draw(everything=True)


def summarize_event(sim: Simulation, event: TraceEvent) -> str:
    """Return the agent, kind and summary of `event` in one line."""
    return f"{event.agent} · {event_label(event)} {format_event(sim, event)}".strip(" ·")
