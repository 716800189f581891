"""The steps of a tutorial. A tutorial is an `Experiment` with steps; app/runs/live/tutorials runs them."""

from __future__ import annotations

from collections.abc import Mapping

from msgspec import Struct
from msgspec.structs import force_setattr

from engine.base.commands.reference import BUILTIN
from engine.base.commands.vocabulary import ScriptLocation

DERIVED = "from the command"
"""The default of `Step.keys` and `Step.select`."""
PRESS = "press "
"""The prefix of a `Step.when` that waits for a key."""
ALWAYS_TRUE, ALWAYS_FALSE = "time >= 0", "time < 0"
"""The conditions of an answer that is correct, or wrong, in every run."""

_ACTION_BY_VERB = {
    **{usage.name: "" for usage in BUILTIN},
    **{name: name for name in ("crash", "restart", "partition", "heal")},
    **dict.fromkeys(("latency", "loss"), "links"),
    "byzantine": "misbehave",
}
_ACTIONS_ON_SELECTION = ("crash", "restart", "misbehave")


class Question(Struct, frozen=True):
    """A prediction that the user makes before a step runs.

    `answers` maps each of two or three answers to a condition. The first answer whose condition
    holds at the end of the step is correct.
    """

    text: str
    answers: Mapping[str, str]


class Step(Struct, frozen=True):
    """A tutorial step. docs/writing-scenarios.md lists the placeholders that its explanation and conditions can use."""

    goal: str
    """The step's name, in a few words: "heal the network"."""
    says: str = ""
    """The former name of `text`. It keeps this position for programs that pass the text without a keyword."""
    when: str = ""
    """The condition that completes the step, or `press ID` with an action id.
    Notes count from the start of the step. Without a condition, the run stays paused until the user continues."""
    seen: str = ""
    """The explanation that appears when the step is complete."""
    keys: str = DERIVED
    """The action ids of the keys to show, separated by spaces. Default: the key that gives `command`, if any."""
    command: str = ""
    """The command that the user must give, or several, one per line. A tutorial with commands runs without its
    experiment's script."""
    look: str = "stage"
    """The pane to highlight: `agents`, `messages`, `stage` (the main view), `metrics` or `story` (Events)."""
    select: str = DERIVED
    """The agent to select: a name, or a selector such as `leader`, whose first match is used. With a comma-separated
    list, the next agent is selected after each command. Default: the target of `crash`, `restart` or `byzantine`."""
    ask: Question | None = None
    figure: str = ""
    """The metric to list first in the Metrics pane, before those that `seen` and `when` use."""
    accepts: str = ""
    """A glob pattern for commands that count in place of `command`, such as `rumour a-01 *`."""
    text: str = ""
    """The instruction: what to do, or what is about to happen."""
    is_automatic: bool = False
    """Whether the tutorial gives `command` itself, as soon as the user has answered the step's question."""
    location: ScriptLocation | None = None
    """The first line of `command` in an exercise file, for error messages."""

    def __post_init__(self) -> None:
        force_setattr(self, "text", self.text or self.says)
        force_setattr(self, "says", self.text)
        keys, select = _key_and_selection("" if self.is_automatic else str(self.command))
        if self.keys == DERIVED:
            force_setattr(self, "keys", keys)
        if self.select == DERIVED:
            force_setattr(self, "select", select)

    @property
    def has_task(self) -> bool:
        """Whether the user must give a command."""
        return bool(self.command) and not self.is_automatic


def awaited_actions(step: Step) -> list[str]:
    """Return the action ids that complete a `press ID` step. The list is empty for other steps."""
    return step.when.removeprefix(PRESS).split() if step.when.startswith(PRESS) else []


def _key_and_selection(command: str) -> tuple[str, str]:
    """Return the id of the action that gives `command`, and the agents to select for it.

    Both are empty for several commands or a group selector, because no single key gives those.
    """
    if len(command.strip().splitlines()) != 1:
        return "", ""
    verb, *words = command.split()
    action = _ACTION_BY_VERB.get(verb, "own")
    if action not in _ACTIONS_ON_SELECTION:
        return action, ""
    names_agents = words and "of" not in words[1:2] and set(words[0]).isdisjoint("*?[%")
    return (action, words[0]) if names_agents else ("", "")
