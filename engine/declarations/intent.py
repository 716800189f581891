"""The parts of a Byzantine behaviour's help. Built-in behaviours declare them, and users write them in a docstring."""

from collections.abc import Callable
from typing import Any, NamedTuple


class Intent(NamedTuple):
    """The action that a behaviour will take. The condition and the detail may be empty."""

    action: str
    condition: str
    detail: str

    @property
    def plan(self) -> str:
        """The action with its condition, such as `forget its log when it restarts`."""
        return f"{self.action} when {self.condition}" if self.condition else self.action

    @property
    def help(self) -> str:
        """The whole help text."""
        return f"will {self.plan}; {self.detail}" if self.detail else f"will {self.plan}"


def will[T: type](action: str, *, when: str = "", detail: str = "") -> Callable[[T], T]:
    """Declare the `intent` of a built-in behaviour's class."""

    def declare(kind: Any) -> Any:
        kind.intent = Intent(action, when, detail)
        return kind

    return declare


def declared_intent(behaviour: object) -> Intent | None:
    """Return the intent that the class of `behaviour` declares itself. A user's own attribute `intent` is not one."""
    intent = getattr(behaviour, "intent", None) if "intent" in vars(type(behaviour)) else None
    return intent if isinstance(intent, Intent) else None


def parse_intent(help_text: str) -> Intent | None:
    """Return the parts of a user's help, or None unless it has the form that `Misbehaviour` documents."""
    if not help_text.startswith("will "):
        return None
    plan, _, detail = help_text.removeprefix("will ").partition("; ")
    action, _, condition = plan.partition(" when ")
    return Intent(action, condition, detail)
