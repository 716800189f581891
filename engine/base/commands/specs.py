"""The declarations of a scenario's own commands and their arguments."""

from collections.abc import Sequence
from typing import Literal

from msgspec import Struct

from engine.base.commands.reference import BUILTIN, REPLACEABLE_COMMANDS
from engine.base.commands.values import BARE_WORD
from engine.base.errors import ScenarioError

ArgKind = Literal["who", "agent", "word", "text", "int", "number", "duration", "factor"]


class ArgSpec(Struct, frozen=True):
    """An argument of a scenario command.

    The kind `agent` is one name, `who` a selector, `text` the rest of the line, and `factor` a multiple such as `x3`. A
    `word` with `choices` must be one of them. With a single choice it is a fixed keyword, such as `for` in `spike x3
    for 20s`.

    Attributes:
        name: The name of the method's parameter.
        kind: The kind of value.
        help: A few words that explain it.
        optional: Whether it may be omitted.
        choices: The values that a `word` may have.
        may_have_left: Whether an `agent` argument may name an agent that has left.
        has_quoted_words: Whether a `text` may begin with a quoted word, and continue after it.
        counts: What an `int` counts, in the singular, such as `worker`.
    """

    name: str
    kind: ArgKind
    help: str = ""
    optional: bool = False
    choices: tuple[str, ...] = ()
    may_have_left: bool = False
    has_quoted_words: bool = False
    counts: str = ""

    @property
    def shown(self) -> str:
        """The argument in help texts: its name in capitals, or its fixed keyword."""
        return self.choices[0] if len(self.choices) == 1 else self.name.upper()

    def derive(self, earlier: Sequence[object]) -> str | None:
        """Return a value for this optional argument when it is omitted, given the `earlier` ones, or None.

        The value becomes part of the command. A subclass can read a file here, so that a run never has to.
        """
        return None


class CommandSpec(Struct, frozen=True):
    """The declaration of a scenario command.

    Creating one raises ScenarioError if the name is invalid or built in, if a required argument follows an optional
    one, or if any argument follows a `text`.

    Attributes:
        name: The command's first word.
        args: Its arguments, in order.
        help: What it does.
        example: A valid command.
    """

    name: str
    args: tuple[ArgSpec, ...] = ()
    help: str = ""
    example: str = ""

    def __post_init__(self) -> None:
        if not BARE_WORD.fullmatch(self.name):
            raise ScenarioError(f"{self.name!r} cannot name a command; use letters, digits, '-' and '_'")
        if self.name in {"at", *(usage.name for usage in BUILTIN)} - REPLACEABLE_COMMANDS:
            raise ScenarioError(f"the command {self.name!r} is built in; a scenario's own needs another name")
        for arg, following in zip(self.args, self.args[1:], strict=False):
            if arg.kind == "text" or (arg.optional and not following.optional):
                why = "text, which takes the rest of the line" if arg.kind == "text" else "optional"
                raise ScenarioError(f"argument {arg.name!r} of {self.name!r} is {why}, and so must come last")

    @property
    def syntax(self) -> str:
        """The command as help shows it, such as `rumour AGENT [TEXT]`."""
        words = (f"[{arg.shown}]" if arg.optional else arg.shown for arg in self.args)
        return " ".join([self.name, *words])
