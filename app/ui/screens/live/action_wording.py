"""The titles, descriptions and search words of the entries in the list of actions."""

from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

from textual.app import App

from app.runs.live.search.query_reader import LEADERS
from app.ui.bindings.actions import UNDO_ID, Action
from app.ui.bindings.entries import ActionEntry
from app.ui.guides.repairs import Repair
from engine.base.viewdata.guide import FaultToTry
from engine.declarations.normal_case import TITLE
from engine.runtime.observers.fault_kinds import CLOCK_KINDS, DOWN_KINDS, LINK_COMMANDS, FaultKind
from engine.simulation import Simulation


class Wording(NamedTuple):
    """How the list describes an entry. A search also finds it by the `keywords`."""

    title: str
    help: str
    keywords: str = ""

    def entry(self, group: str, run: Callable[[], object], action: Action | None = None) -> ActionEntry:
        return ActionEntry(self.title, self.help, group, run, action, self.keywords)

    def about(self, agents: str) -> Wording:
        """Return the wording with `agents` in place of the `{}` in its title."""
        return self._replace(title=self.title.format(agents))


def keyed_entry(app: App[Any], action: Action, group: str, wording: Wording) -> ActionEntry:
    """Return the entry that does what the key of `action` does."""
    return wording.entry(group, partial(app.run_action, f"screen.{action.action}"), action)


CONTROL_WORDING = {
    "slower": Wording("Slower", "Halve the speed of the run", "slow down reduce decrease speed playback"),
    "faster": Wording("Faster", "Double the speed of the run", "speed up increase quicker fast forward playback"),
    "slow-motion": Wording("Slow motion", "Start or end the speed at which a message takes about a second", "speed"),
    "back": Wording("Back one event", "Pause and rewind by one event", "go step previous backwards"),
    "landmark-before": Wording("Back to a key event", "Rewind to the previous key event, such as a fault", "go"),
    "go": Wording("Go to a time", "Rewind or skip ahead to any moment", "back jump seek forward rewind skip seconds"),
    UNDO_ID: Wording("Undo", "Take back your latest action", "take back fault revert cancel mistake"),
    "manual": Wording(
        "Manual mode",
        "Start or end the mode in which you deliver or drop each message",
        "holding hand edit manually deliver message one single specific fire timer",
    ),
    "stderr": Wording("Standard error", "Show what the selected program has printed", "stderr log output"),
}
"""The controls that the list shows without a search, by action id."""

STORY_CONTROLS = {
    "again": Wording(
        "Watch it again",
        "Rewind to the start of the story, and play it with a wait at each stop",
        "replay repeat rewind restart show see story start beginning go back once more time whole last",
    ),
    "landmark-before": Wording("Back to the previous stop", "Show its sentence and its picture", "go step last"),
    "landmark-next": Wording("Next stop", "Show its sentence and its picture", "go step forward skip ahead"),
    "end": Wording("Skip to the end of the story", "Go to its last stop", "go jump finish ending conclusion outcome"),
    "peel": Wording(
        "Leave the story",
        "Wait at none of its further stops; the sentences continue",
        "stop waiting wait pauses don t no not without exit quit cancel dismiss",
    ),
}
"""The entries that steer a story."""
PRESENTING = {
    "pause": Wording(
        "Pause at each stop",
        "Play to each stop of a story, and hold there until you resume",
        "hold wait step by through every after until till space key press manual manually advance own pace slide talk "
        "presenter mode me i",
    ),
    "continue": Wording(
        "Continue after each stop",
        "Wait only a few seconds there, as by default",
        "automatic automatically auto autoplay don t no not never off end holding pausing hold pause",
    ),
    "page": Wording(
        "Overview of the story",
        "List all its stops on one page, and go to any of them",
        "summary summarize show whole outline recap transcript list all every steps stops see full entire "
        "one page go jump choose pick number",
    ),
    "text": Wording(
        "Copy the story as text",
        "Copy all its stops and the verdict",
        "whole all steps stops summary transcript page clipboard paste notes handout sentences export save",
    ),
    "link": Wording(
        "Link to this stop", "Copy a link or a command that opens it", "share url copy send moment step story bookmark"
    ),
}
"""The entries for a user who presents a story."""
OUTSIDE_STORY = {
    "pause": Wording("Pause or resume", "Pause the run here, or let it play", "play continue run now here"),
    "step": Wording("Run one event", "Pause and advance by a single event", "step forward next"),
    "copy": Wording("Copy the selection", "Copy it, or the text marked with the mouse"),
}
"""The full titles that these keys have during a story, when "pause", "step" and "copy" alone refer to the story."""
HOW_IT_WORKS = Wording(
    TITLE,
    "Follow one piece of work through the protocol, with the reason for each step",
    "explain normal case healthy introduction intro basics learn teach overview tour does story",
)
ENLARGE = Wording("Enlarge the diagram", "Fill the screen with the main view", "picture big bigger larger zoom")
FOLLOW = Wording(
    "Follow an item",
    "Select a request, task or other item, so that the main view shows it",
    "select track show look about earlier previous older another other specific single request task payment update",
)

KEYWORDS = {
    "pause": "resume play stop continue run",
    "step": "forward next event",
    "start": "beginning rewind go back",
    "timeline": "scrub history",
    "compare": "difference without fault side control",
    "same": "compare side versus vs variant two runs protocols",
    "odds": "probability chance likely",
    "flat-out": "fastest maximum",
    "restart": "recover reboot revive bring back",
    "heal": "repair reconnect fix network",
    "next-fault": "suggest suggestion story",
    "metrics": "chart graph plot statistics throughput theory published worst mean",
    "story": "log history",
    "why": "cause causal explain happened",
    "zoom": "enlarge bigger larger maximize full screen fullscreen",
    "broken": "invariant safety",
    "filter": "search find only",
    "command": "script",
    "link": "share url stop",
    "save": "record recording repeat replay reproduce reproducible repeatable share students class keep run file",
    "export": "download file",
    "over": "restart start over again simulation",
    "new-seed": "random another different",
    "menu": "scenario demo protocol another other tutorial open",
    "help": "keys shortcuts legend symbols explain",
    "quit": "exit close",
}
"""The search words of the other actions, by action id."""

VIEW_HELP = {
    "network": "Show who sends what to whom, and the losses",
    "exchanges": "Show how many messages each pair of agents has exchanged",
    "sequence": "Show a sequence diagram of the messages",
    "log": "List every event and message",
    "pending": "List the messages and timers that are pending",
}
"""The descriptions of the views of the Messages pane."""
LAYOUT_KEYWORDS = {"hero": "lecture projector presentation present classroom beamer big bigger large"}
"""The search words of the layouts, by their keys."""

AGENT_FAULTS = {
    "crash": Wording("Crash {}", "Stop it; it loses its volatile state", "agent node kill fail die offline"),
    "crash several": Wording(
        "Crash several at once",
        "Stop a number or a share of the agents",
        "kill fail number many multiple random agents nodes",
    ),
    "schedule": Wording(
        "Schedule a fault", "Type a command with the time at which it runs", "later future timed crash"
    ),
    "freeze": Wording("Freeze {}", "Suspend it without losing its state", "agent node sleep hang suspend pause"),
    "slow": Wording("Make {} slow", "Delay its work, timers and messages", "agent node down slower straggler times"),
    "skew": Wording("Skew the clock of {}", "Set it ahead or behind", "agent node time drift wrong ahead behind"),
    "byzantine": Wording(
        "Make {} Byzantine",
        "Choose how it breaks the protocol",
        "agent node lie lying liar cheat attack attacker malicious traitor evil faulty dishonest misbehave",
    ),
    "leave": Wording("Remove {}", "It leaves the run permanently", "agent node delete fewer leave"),
    "isolate": Wording("Isolate {}", "Partition it from all others", "agent node cut off disconnect rest network"),
}
"""The faults of agents. `{}` stands for the agents."""
PARTITION = Wording(
    "Partition the network",
    "Split the agents into two sides",
    "split cut separate divide half halves groups brain disconnect isolate netsplit minority fork rest others",
)
ONE_WAY_KEYWORDS = "one-way oneway asymmetric unidirectional direction"
ONE_WAY = Wording(
    "Partition one way", "Drop only what some agents send, or only what they receive", f"{ONE_WAY_KEYWORDS} isolate cut"
)

LINK_FAULTS = {
    "latency": Wording(
        "Latency", "Delay each message", "delay lag slow down slower jitter seconds ms add increase high"
    ),
    "loss": Wording(
        "Loss", "Drop a share of the messages", "lose lost drop block lossy unreliable flaky rate percent add"
    ),
    "duplicate": Wording("Duplication", "Deliver a share of the messages twice", "duplicate twice"),
    "reorder": Wording("Reordering", "Deliver a share of the messages out of order", "reorder order shuffle"),
    "bandwidth": Wording("Bandwidth", "Limit the bytes per second", "limit throttle"),
}
"""The fields of the link dialog, by command."""

PARAMETERS = Wording(
    "Change parameters",
    "Start again with more agents, another seed or another load",
    "new run settings options configure size start again number more fewer agents nodes "
    "protocol variant algorithm version another different",
)
PICTURE = Wording(
    "Save a picture",
    "Write this moment to an image file: the whole screen or one pane",
    "slide slides screenshot image png svg photo snapshot figure capture take export light dark",
)
EXPORT_KEYWORDS = {
    "gif": "video movie animation animated clip slide slides story",
    "cast": "cast asciinema",
    "exercise": "homework assignment students",
    "csv": "data spreadsheet",
    "jsonl": "jsonl",
}
"""The search words of the export formats, beside their labels."""
SWITCH_KEYWORDS = "switch protocol variant algorithm strategy another different"

REPAIR_ALL = Wording("Repair all faults", "Repair every agent and the network", "fix recover heal restore")
REPAIR_HELP = {
    FaultKind.PARTITION: "Reconnect the sides of every partition",
    **dict.fromkeys(DOWN_KINDS, "Start again after the crash"),
    FaultKind.FREEZE: "Wake from the freeze, with all state",
    **dict.fromkeys((FaultKind.SLOWDOWN, FaultKind.SPEEDUP), "Return to the normal speed"),
    **dict.fromkeys(CLOCK_KINDS, "Remove the clock's error"),
    FaultKind.BYZANTINE: "Follow the protocol again",
    **dict.fromkeys(LINK_COMMANDS, "Remove the latency, loss and other link faults"),
}
HOLD_REPAIR_HELP = "Release the messages and timers that are held"
REPAIR_KEYWORDS = {
    FaultKind.PARTITION: "reconnect network end",
    **dict.fromkeys(DOWN_KINDS, "reboot revive bring back online dead"),
    FaultKind.FREEZE: "unfreeze resume wake frozen",
    FaultKind.BYZANTINE: "honest",
    **dict.fromkeys(LINK_COMMANDS, "remove"),
}
"""The search words that a repair has beside those of all repairs."""


def repair_wording(repair: Repair) -> Wording:
    """Return the wording of a repair of one kind of fault, or of the holds."""
    keywords = "repair fix recover agent"
    if not repair.kinds:
        return Wording(repair.title, HOLD_REPAIR_HELP, keywords)
    kind = min(repair.kinds)
    return Wording(repair.title, REPAIR_HELP[kind], f"{keywords} {REPAIR_KEYWORDS.get(kind, '')}")


def link_reset_wording(kind: FaultKind) -> Wording:
    """Return the wording of the repair of only one `kind` of link fault."""
    title = f"Reset the {LINK_FAULTS[kind].title.lower()}"
    return Wording(title, "Keep the other link faults", "repair fix remove restore")


def is_network_fault(fault: FaultToTry) -> bool:
    """Return whether a form of the network gives the command of `fault`, with the sides or the amount left open."""
    return not {*LINK_FAULTS, "partition"}.isdisjoint(fault.command.split())


def story_keywords(fault: FaultToTry, sim: Simulation) -> str:
    """Return the search words of a suggested fault: those of its command and its agent, and of later own commands."""
    words = fault.command.split()
    wordings = AGENT_FAULTS | LINK_FAULTS | {"partition": PARTITION}
    keywords = [f"{wordings[word].title} {wordings[word].keywords}" for word in words if word in wordings]
    keywords += [sim.agent(sim.ids[word]).role for word in words if word in sim.ids]
    later = {word for step in fault.steps() for word in step.command.split()}
    keywords += [spec.name for spec in sim.scenario.user_command_specs() if spec.name in later]
    has_leader = not set(LEADERS).isdisjoint([*words, *fault.title.split()])
    return " ".join([*words, *keywords, *(LEADERS if has_leader else ())])
