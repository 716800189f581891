"""The actions of every screen. The footer, the help, the command palette and the key settings all read these lists."""

from typing import NamedTuple

from textual.binding import Binding, BindingType

from app.base.system.platforms import IS_BROWSER
from scenarios.catalog import FEATURED, title_of


class Action(NamedTuple):
    """An action with its default key. `id` names it in the settings, and `action` is the screen's method."""

    id: str
    key: str
    action: str
    label: str
    help: str
    group: str
    rank: int  # a footer that is too narrow for all actions shows those with the lowest ranks
    display: str | None = None  # how the footer writes the key
    priority: bool = False  # whether the binding is checked before the focused widget gets the key

    @property
    def default_key(self) -> str:
        """The first default key, as the footer writes it."""
        return self.display or self.key.split(",")[0]

    @property
    def target(self) -> str:
        """The target of a click that runs this action. See `widgets.kit.clickable`."""
        return f"{{{self.id}}}"


TIME = "Time"
FAULTS = "Faults"
NAVIGATION = "Navigation"
RUN = "Run"
TUTORIAL = "Tutorial"

# Users' settings and tutorials name these two actions by their released ids, which no longer describe them.
LIST_ID = "own"  # opens the list of actions
UNDO_ID = "tour.back"  # undoes the latest action; in a tutorial, retries the step or goes back

LIVE: tuple[Action, ...] = (
    Action("pause", "space", "toggle_pause", "Pause", "Pause or resume", TIME, 0),
    Action("step", "full_stop", "step", "Step", "Run one event", TIME, 4, "."),
    Action("back", "comma", "step_back", "Back", "Go back one event", TIME, 2, ","),
    Action(
        "manual",
        "u",
        "toggle_manual_mode",
        "Manual",
        "Start or end manual mode, in which you choose each message and timer",
        TIME,
        5,
    ),
    Action(
        "noted-next",
        "o",
        "step_by('note', 1)",
        "Next note",
        "Run to the next event that records a note, skipping the others",
        TIME,
        20,
    ),
    Action(
        "noted-before",
        "O",
        "step_by('note', -1)",
        "Previous note",
        "Go back to the previous event that records a note",
        TIME,
        30,
    ),
    Action(
        "agent-next",
        "a",
        "step_by('agent', 1)",
        "Next agent event",
        "Run to the next event of the selected agent",
        TIME,
        30,
    ),
    Action(
        "agent-before",
        "A",
        "step_by('agent', -1)",
        "Previous agent event",
        "Go back to the previous event of the selected agent",
        TIME,
        30,
    ),
    Action(
        "phase-next",
        "right_parenthesis",
        "step_by('phase', 1)",
        "Next phase",
        "Run to the start of the next protocol phase, such as prepare or commit",
        TIME,
        30,
        ")",
    ),
    Action(
        "phase-before",
        "left_parenthesis",
        "step_by('phase', -1)",
        "Previous phase",
        "Go back to the start of the previous phase",
        TIME,
        30,
        "(",
    ),
    Action(
        "landmark-before",
        "left_square_bracket",
        "key_event(-1)",
        "Previous key event",
        "Go back to the previous stop of a story, or else to a key event: a fault, reorg or violation",
        TIME,
        30,
        "[",
    ),
    Action(
        "landmark-next",
        "right_square_bracket",
        "key_event(1)",
        "Next key event",
        "Go to the next stop of a story, or else to the next key event, searching ahead for it",
        TIME,
        20,
        "]",
    ),
    Action("go", "g", "go_to", "Go to", "Go to a time or an event", TIME, 15),
    Action("start", "home", "go_to_start", "Start", "Go to the start of the run", TIME, 30),
    Action("end", "end", "go_to_end", "End", "Go to the latest event of the run", TIME, 30),
    Action(
        "timeline",
        "t",
        "timeline",
        "Timeline",
        "Focus the timeline, where arrows move through time and branches",
        TIME,
        9,
    ),
    Action("branch", "n", "new_branch", "New branch", "Start a new branch here and keep the current one", TIME, 16),
    Action(
        "switch", "x", "switch_branch", "Switch branch", "Switch to the next branch at the same virtual time", TIME, 30
    ),
    Action("compare", "d", "compare", "Compare", "Compare with the run without the fault, or another branch", TIME, 30),
    Action(
        "same",
        "V",
        "vary",
        "Vary",
        "Compare with a run that differs in one parameter, one command or the seed",
        TIME,
        30,
    ),
    Action(
        "try",
        "X",
        "try_recommendation",
        "Try",
        "Compare with a run that follows the selected or the latest recommendation",
        TIME,
        30,
    ),
    Action(
        "odds",
        "D",
        "odds",
        "Odds",
        "Plot the probability of an outcome over time, estimated from sample runs",
        TIME,
        30,
    ),
    Action("slower", "minus", "slower", "Slower", "Halve the speed", TIME, 2, "-"),
    Action("faster", "plus,equals_sign", "faster", "Faster", "Double the speed", TIME, 2, "+"),
    Action(
        "slow-motion",
        "underscore",
        "slow_motion",
        "Slow motion",
        "Slow down until a message takes about a second, or return to the previous speed",
        TIME,
        3,
        "_",
    ),
    Action("real-time", "0", "real_time", "Real time", "Run at one virtual second per second", TIME, 30),
    Action("flat-out", "f", "max_speed", "Max speed", "Run as fast as possible", TIME, 17),
    Action("crash", "c", "crash", "Crash", "Crash the selected agent; only its durable state survives", FAULTS, 0),
    Action("restart", "r", "restart", "Restart", "Restart the selected agent, or the only one that is down", FAULTS, 2),
    Action("partition", "p", "partition", "Partition", "Partition the network", FAULTS, 0),
    Action("heal", "h", "heal", "Heal", "Heal all partitions; without one, repair the link faults", FAULTS, 2),
    Action("links", "l", "links", "Links", "Set latency, loss, duplication, reordering or bandwidth", FAULTS, 6),
    Action("misbehave", "b", "byzantine", "Byzantine", "Give the selected agent a Byzantine fault", FAULTS, 6),
    Action(
        LIST_ID,
        "i",
        "list_actions",
        "Actions",
        "List what you can do: faults, repairs, the scenario's commands and the main controls",
        FAULTS,
        0,
    ),
    Action(
        "next-fault",
        "N",
        "next_fault",
        "Next fault",
        "Run the next suggested fault or repair, or go to the next stop of its story",
        FAULTS,
        40,
    ),
    Action(
        "stage",
        "1",
        "pane(1)",
        "Main view",
        "Focus the main view; in side-by-side runs, press again to select the next side",
        NAVIGATION,
        30,
    ),
    Action("agents", "2", "pane(2)", "Agents", "Focus the Agents pane", NAVIGATION, 30),
    Action("messages", "3", "pane(3)", "Messages", "Focus the Messages pane", NAVIGATION, 30),
    Action("metrics", "4", "pane(4)", "Metrics", "Focus the Metrics pane", NAVIGATION, 30),
    Action("story", "5", "pane(5)", "Events", "Focus the Events pane", NAVIGATION, 30),
    Action(
        "findings",
        "F",
        "findings",
        "Findings",
        "Show bottlenecks, anomalies, patterns and recommendations in the Events pane",
        NAVIGATION,
        21,
    ),
    Action(
        "why",
        "w",
        "why",
        "Why",
        "Explain the selection: its reason, its history or its causal trace",
        NAVIGATION,
        7,
    ),
    Action("zoom", "z", "zoom", "Zoom", "Zoom the focused pane in or out", NAVIGATION, 8),
    Action(
        "face",
        "v",
        "switch_view",
        "View",
        "Switch the view of Messages, or of Metrics, Events or the zoomed main view if it has the focus",
        NAVIGATION,
        13,
    ),
    Action("next", "tab", "next_pane", "Next pane", "Focus the next pane", NAVIGATION, 30),
    Action("previous", "shift+tab", "previous_pane", "Previous pane", "Focus the previous pane", NAVIGATION, 30),
    Action(
        "layout",
        "f2",
        "layout",
        "Layout",
        "Switch layout: overview, main view, messages, metrics",
        NAVIGATION,
        14,
        "F2",
    ),
    Action(
        "border-right",
        "L",
        "move_border(4, 0)",
        "Border right",
        "Move a border of the focused pane right",
        NAVIGATION,
        30,
    ),
    Action(
        "border-left",
        "H",
        "move_border(-4, 0)",
        "Border left",
        "Move a border of the focused pane left",
        NAVIGATION,
        30,
    ),
    Action(
        "border-down", "J", "move_border(0, 2)", "Border down", "Move a border of the focused pane down", NAVIGATION, 30
    ),
    Action("border-up", "K", "move_border(0, -2)", "Border up", "Move a border of the focused pane up", NAVIGATION, 30),
    Action(
        "sizes",
        "f3",
        "reset_sizes",
        "Reset sizes",
        "Restore the default pane sizes of this layout",
        NAVIGATION,
        30,
        "F3",
    ),
    Action("inspect", "enter", "inspect", "Inspect", "Inspect the selected agent", NAVIGATION, 4),
    Action(
        "broken",
        "exclamation_mark",
        "violation",
        "Violation",
        "Select a violated invariant; press again for the next one",
        NAVIGATION,
        30,
        "!",
    ),
    Action(
        "peel",
        "escape",
        "clear",
        "Clear",
        "Clear the filter, trace, selection or zoom, or else stop waiting at a story's stops",
        NAVIGATION,
        30,
        "esc",
        priority=True,
    ),
    Action(
        "cause",
        "W",
        "explain_status_line",
        "Explain",
        "Explain the status line: why it happened",
        NAVIGATION,
        30,
    ),
    Action("filter", "slash", "filter", "Filter", "Filter the focused pane", NAVIGATION, 18, "/"),
    Action("match-next", "right_curly_bracket", "match(1)", "Next match", "Select the next match", NAVIGATION, 30, "}"),
    Action(
        "match-before",
        "left_curly_bracket",
        "match(-1)",
        "Previous match",
        "Select the previous match",
        NAVIGATION,
        30,
        "{",
    ),
    Action("command", "colon", "command", "Command", "Type a command; tab completes, up recalls", RUN, 5, ":"),
    Action("copy", "y", "copy", "Copy", "Copy the selection, or the text marked with the mouse", RUN, 30),
    Action("link", "Y", "copy_link", "Link", "Copy a link to this moment of the run", RUN, 0 if IS_BROWSER else 30),
    Action("mouse", "M", "toggle_mouse", "Mouse", "Release the mouse to the terminal, or capture it again", RUN, 30),
    Action("save", "s", "save", "Save", "Save the run as a recording", RUN, 19),
    Action(
        "export", "e", "export", "Export", "Export a screenshot, an animation, metrics, events or a diagram", RUN, 19
    ),
    Action("over", "R", "reset", "Reset", "Reset the run to its start", RUN, 19),
    Action(
        "reload",
        "U",
        "reload",
        "Reload",
        "Load the edited scenario file, repeat the faults up to this moment, and compare the verdicts",
        RUN,
        30,
    ),
    Action("new-seed", "ctrl+r", "new_seed", "New seed", "Reset the run with a new seed", RUN, 30, "^r"),
    Action(
        "tour.on",
        "T",
        "tutorial('on')",
        "Next step",
        "Go to the next step, doing what this one asks for; at the end, start the next tutorial",
        TUTORIAL,
        30,
    ),
    Action(
        "tour.leave", "E", "tutorial('leave')", "Leave tutorial", "Leave the tutorial and keep the run", TUTORIAL, 30
    ),
    Action(
        UNDO_ID,
        "backspace",
        "undo_or_go_back",
        "Undo",
        "Take back your latest action; in a tutorial, retry the step or go to the previous one",
        RUN,
        1,
        "⌫",
    ),
    Action("menu", "m", "menu", "Menu", "Return to the menu", RUN, 1),
    Action(
        "help", "question_mark", "help", "Help", "Explain the scenario, and list the keys and commands", RUN, 0, "?"
    ),
    Action("quit", "q", "quit", "Quit", "Quit Swarmscope", RUN, 1),
)

START = "Start a run"
BROWSE = "Browse"
TOOLS = "Tools"

MENU_FEATURED: tuple[Action, ...] = tuple(
    Action(f"menu.run-{name}", str(number), f"featured({number})", title_of(name), f"Run {title_of(name)}", START, 9)
    for number, name in enumerate(FEATURED, start=1)
)

MENU: tuple[Action, ...] = (
    Action("menu.go-on", "enter", "run", "Run", "Run the selected scenario, tutorial or saved run", START, 0),
    *MENU_FEATURED,
    Action("menu.play", "space,ctrl+s", "play", "Play", "Run the scenario without a tutorial", START, 9, "space"),
    Action("menu.tutorials", "t", "tutorials", "Tutorials", "List the tutorials of the selected scenario", BROWSE, 4),
    Action(
        "menu.experiments", "e", "experiments", "Experiments", "List the scenario's scripted experiments", BROWSE, 5
    ),
    Action("menu.parameters", "p", "parameters", "Parameters", "Edit the parameters and the seed", BROWSE, 2),
    Action("menu.find", "slash", "find", "Search", "Search by name, pattern or keyword", BROWSE, 3, "/"),
    Action("menu.next-tab", "tab", "switch_tab(1)", "Next tab", "Open the next tab", BROWSE, 1),
    Action("menu.previous-tab", "shift+tab", "switch_tab(-1)", "Previous tab", "Open the previous tab", BROWSE, 9),
    Action("menu.list", "escape", "back", "Back", "Close the parameters or the search, or go back", BROWSE, 9, "esc"),
    Action("menu.open", "o", "open", "Open", "Open a recording or a sweep folder", TOOLS, 9),
    Action("menu.compare", "d", "compare", "Compare", "Compare two saved runs", TOOLS, 9),
    Action("menu.hunt", "h", "hunt", "Hunt", "Search for faults that violate an invariant", TOOLS, 9),
    Action("menu.copy", "y", "copy", "Copy", "Copy the selected entry's shell command or link", TOOLS, 9),
    Action(
        "menu.mouse", "M", "toggle_mouse", "Mouse", "Release the mouse to the terminal, or capture it again", TOOLS, 9
    ),
    Action(
        "menu.help", "question_mark", "help", "Help", "Explain the selected scenario, and list the keys", TOOLS, 0, "?"
    ),
    Action("menu.quit", "q", "quit", "Quit", "Quit Swarmscope", TOOLS, 0),
)

_IN_MENU_FOOTER = ("go-on", "tutorials", "experiments", "parameters", "find", "next-tab", "help", "quit")
MENU_FOOTER = tuple(action for action in MENU if action.id.removeprefix("menu.") in _IN_MENU_FOOTER)
"""The keys in the menu's footer, which is the same in every tab."""

HUNT: tuple[Action, ...] = (
    Action("hunt.open", "enter", "open", "Open", "Open the run at the violation", RUN, 0),
    Action("hunt.close", "escape,q,m", "close", "Back", "Stop the search and return to the menu", RUN, 0, "esc"),
    Action("hunt.copy", "y", "copy", "Copy", "Copy the violating script, or the search's shell command", RUN, 1),
    Action(
        "hunt.mouse", "M", "toggle_mouse", "Mouse", "Release the mouse to the terminal, or capture it again", RUN, 3
    ),
    Action("hunt.help", "question_mark", "help", "Help", "Show all keys", RUN, 2, "?"),
)

INSPECT: tuple[Action, ...] = (
    Action("inspect.close", "escape,q,i", "close", "Close", "Close the inspector", NAVIGATION, 0, "esc"),
    Action(
        "inspect.previous",
        "left_square_bracket",
        "next_agent(-1)",
        "Previous",
        "Inspect the previous agent",
        NAVIGATION,
        5,
        "[",
    ),
    Action(
        "inspect.next",
        "right_square_bracket",
        "next_agent(1)",
        "Next agent",
        "Inspect the next agent",
        NAVIGATION,
        1,
        "]",
    ),
    Action(
        "inspect.beside",
        "d",
        "compare",
        "Compare",
        "Show a second agent, then choose it with Previous and Next agent",
        NAVIGATION,
        2,
    ),
    Action(
        "inspect.hold",
        "h",
        "toggle_pin",
        "Pin",
        "Pin the current state and compare it with later states",
        NAVIGATION,
        3,
    ),
    Action("inspect.copy", "y", "copy", "Copy", "Copy the whole state as text", NAVIGATION, 8),
    Action("inspect.pause", "space", "toggle_pause", "Pause/resume", "Pause or resume", TIME, 6),
    Action("inspect.step", "full_stop", "step", "Step", "Run one event", TIME, 4, "."),
    Action("inspect.back", "comma", "step_back", "Back", "Go back one event", TIME, 7, ","),
    Action("inspect.help", "question_mark", "help", "Help", "Explain the scenario, and list the keys", RUN, 0, "?"),
)

CALL: tuple[Action, ...] = (
    Action("call.close", "escape,q", "close", "Close", "Close the call", NAVIGATION, 0, "esc"),
    Action("call.help", "question_mark", "help", "Help", "List the keys", RUN, 0, "?"),
    Action("call.copy", "y", "copy", "Copy", "Copy the call, the message or the value at the cursor", RUN, 0),
    Action("call.break", "i", "break_call", "Break", "Add a fault for the next call of this tool", FAULTS, 1),
    Action("call.compare", "d", "compare", "Compare", "Compare a retry with its first attempt", NAVIGATION, 1),
    Action("call.next-message", "tab", "next_message(1)", "Next message", "Go to the next message", NAVIGATION, 2),
    Action(
        "call.previous-message",
        "shift+tab",
        "next_message(-1)",
        "Previous message",
        "Go to the previous message",
        NAVIGATION,
        30,
    ),
    Action("call.find", "slash", "find", "Find", "Find a text in the call", NAVIGATION, 3, "/"),
    Action("call.match-next", "right_curly_bracket", "match(1)", "Next match", "Find the next", NAVIGATION, 30, "}"),
    Action(
        "call.match-before",
        "left_curly_bracket",
        "match(-1)",
        "Previous match",
        "Find the previous",
        NAVIGATION,
        30,
        "{",
    ),
    Action(
        "call.previous", "left_square_bracket", "next_call(-1)", "Previous", "Open the call above", NAVIGATION, 6, "["
    ),
    Action("call.next", "right_square_bracket", "next_call(1)", "Next call", "Open the call below", NAVIGATION, 4, "]"),
    Action("call.fold-all", "less_than_sign", "fold_all(False)", "Fold all", "Fold everything", NAVIGATION, 7, "<"),
    Action(
        "call.unfold-all", "greater_than_sign", "fold_all(True)", "Unfold all", "Unfold everything", NAVIGATION, 5, ">"
    ),
)

COMPARE_ONLY: tuple[Action, ...] = (
    Action("compare.parting", "P", "divergence", "Divergence", "Go to the point where the two runs diverge", TIME, 0),
)
"""The actions that only the comparison screen has."""
MUTATING = frozenset(
    ("branch", "manual", "crash", "restart", "partition", "heal", "links", "misbehave", "next-fault", "new-seed")
)
"""The actions that a read-only run refuses."""
_NOT_IN_COMPARISON = MUTATING | {
    LIST_ID,
    "command",
    "link",
    "save",
    "export",
    "over",
    "reload",
    "same",
    "try",
    "odds",
    "tour.on",
    UNDO_ID,
    "tour.leave",
    "noted-next",
    "noted-before",
    "agent-next",
    "agent-before",
    "phase-next",
    "phase-before",
}
_RELABELLED_IN_COMPARISON = {  # label, help and rank
    "switch": ("Other side", "Select the other side", 0),
    "compare": ("Back", "Return to the run", 40),
    "peel": ("Close", "Clear the selection, or return to the run", 0),
    "menu": ("Back", "Return to the run", 40),
}


def _comparison_actions() -> tuple[Action, ...]:
    """Return the actions of the comparison screen: those of the live screen that do not change a run."""
    unchanged = []
    relabelled = []
    for action in LIVE:
        if action.id in _RELABELLED_IN_COMPARISON:
            label, help_text, rank = _RELABELLED_IN_COMPARISON[action.id]
            relabelled.append(action._replace(label=label, help=help_text, rank=rank))
        elif action.id not in _NOT_IN_COMPARISON:
            unchanged.append(action)
    pause, step, *middle, show_help, quit_app = unchanged
    switch_side, *ways_back = relabelled
    return (pause, step, *COMPARE_ONLY, switch_side, *middle, *ways_back, show_help, quit_app)


COMPARE: tuple[Action, ...] = _comparison_actions()

REAL_TIME: tuple[Action, ...] = (
    Action("stderr", "S", "standard_error", "Stderr", "Show the standard error of the selected program", NAVIGATION, 2),
)
"""The additional actions of a run with real programs."""

SCREENS: tuple[tuple[Action, ...], ...] = ((*LIVE, *COMPARE_ONLY, *REAL_TIME), MENU, HUNT, INSPECT, CALL)
"""The actions of each screen. Two actions of one screen cannot share a key."""

SUSPEND = Action(
    "suspend", "ctrl+z", "suspend_process", "Suspend", "Return to the shell; fg resumes", RUN, 0, priority=True
)
"""Works on every screen."""
PALETTE_KEY = "ctrl+p"
UNBOUND = "unbound"
"""A key that no terminal sends. It stands in for "no key", because Textual's keymap cannot remove a binding."""

ALIASES = {
    "compare.leave": "peel",
}
"""Action ids of earlier releases, and their current ids. When you rename an action or a pane's binding, add the old id
here: settings files and users' tutorials refer to it."""
MERGED = frozenset({"compare.leave"})
"""Aliases of actions that were merged into a broader one. Their keys are added to that action's keys."""

FOLLOWS = {
    "inspect.pause": "pause",
    "inspect.step": "step",
    "inspect.back": "back",
    "inspect.copy": "copy",
    "inspect.help": "help",
    "call.copy": "copy",
    "call.help": "help",
    "call.find": "filter",
    "call.match-next": "match-next",
    "call.match-before": "match-before",
}
"""Actions that take the user's keys for the same action of the live screen, unless the user binds them too."""

BY_ID = {action.id: action for screen in SCREENS for action in screen}
"""The actions of all screens, by id and by alias."""
BY_ID.update({old: BY_ID[new] for old, new in ALIASES.items() if new in BY_ID})

INSPECT_FAULTS = (
    BY_ID["crash"]._replace(help="Crash the inspected agent; only its durable state survives", rank=1),
    BY_ID["restart"]._replace(help="Restart the inspected agent", rank=1),
)
"""The actions of the live screen that also work in the inspector, on the agent in its first column."""


def bindings(actions: tuple[Action, ...]) -> list[BindingType]:
    """Return Textual's bindings for `actions`."""
    return [
        Binding(
            action.key,
            action.action,
            action.label,
            id=action.id,
            tooltip=action.help,
            key_display=action.display,
            priority=action.priority,
        )
        for action in actions
    ]
