"""Lets a metric, a command or another decorated method have the name of a member of `Scenario`.

    class Jobs(Scenario):
        finished = counter(Done, "finished jobs")  # `Scenario.finished` says when a run is over

The class collects such methods when it is defined, and keeps the members under those names. The author's own methods
still reach the metric as `self.finished`, because they run on the object that `as_written` returns.
"""

import inspect
from collections.abc import Callable, Hashable
from functools import lru_cache, wraps
from typing import Any, cast

from engine.declarations.authoring.members import SHARED, author_definitions, base_members, is_declared


def collect_shared_methods(kind: type) -> None:
    """Collect the decorated methods of the new scenario class `kind` that hide members, and restore those members."""
    members = base_members(kind)
    definitions = {name: one for name, one in author_definitions(kind).items() if name in members}
    shared = {name: one for name, one in definitions.items() if is_declared(one)}
    setattr(kind, SHARED, shared)
    for name, definition in definitions.items() if shared else ():
        if name in shared:
            inherited = [vars(base)[name] for base in kind.__mro__ if name in vars(base)]
            setattr(kind, name, next(one for one in inherited if not is_declared(one)))
        elif inspect.isfunction(definition):
            setattr(kind, name, _called_as_written(definition))


def as_written(scenario: Any) -> Any:
    """Return the class or instance `scenario` with its collected methods in place of the members.

    An instance shares its attributes with the result.
    """
    if not getattr(scenario, SHARED, None):
        return scenario
    if isinstance(scenario, type):
        return _class_as_written(scenario)
    written: Any = object.__new__(_class_as_written(cast("Hashable", type(scenario))))
    written.__dict__ = scenario.__dict__
    return written


@lru_cache(maxsize=64)
def _class_as_written(kind: type) -> type:
    written = type(kind.__name__, (kind,), {"__module__": __name__})
    for name, method in getattr(kind, SHARED).items():
        setattr(written, name, method)
    setattr(written, SHARED, {})
    return written


def _called_as_written(hook: Callable[..., Any]) -> Callable[..., Any]:
    @wraps(hook)
    def call(self: Any, *args: Any, **kwargs: Any) -> Any:
        return hook(as_written(self), *args, **kwargs)

    return call
