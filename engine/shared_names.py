"""Lets a user's class keep its own attribute or method after a base class gains a member of the same name.

    class Ledger(Scenario):
        side_labels = ("debit", "credit")  # written before Scenario had side_labels

A definition that does not have the member's form (see engine/overrides.py) becomes a `SharedName`. The user's code then
reads the user's value, and Swarmscope reads the inherited one. A class without such a definition is not changed.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import lru_cache, wraps
from types import MemberDescriptorType
from typing import Any

from engine.overrides import BaseMember, is_built_in, is_computed, is_used_by_class, members_of

ORIGINAL_MEMBERS = {
    "engine.agent.Agent": (
        "durable mode on_acknowledged on_crash on_message on_misbehave on_no_reply on_reply on_request on_restart "
        "on_start on_timer on_topic on_unacknowledged state"
    ),
    "engine.compat.DeprecatedScenario": "pace still still_params teaches",
    "engine.messages.Message": "but",
    "engine.messages.Wrapped": "content",
    "engine.misbehaviour.Misbehaviour": "help name",
    "engine.notes.Note": "get items keys landmark mark marks mood says sentence tells tone",
    "engine.params.NetworkParams": "degree latency latency_model loss topology",  # `degree` has its own rule
    "engine.protocols.workload.LoadParams": (
        "arrival_rate arrivals horizon loop period spike_every spike_factor spike_length swing think trace users"
    ),
    "engine.scenario.Scenario": (
        "Params agent_row begin columns commands create detail experiments family horizon invariants landmark measure "
        "metric_views metrics misbehaviours name narrate next_name population sample sources stage title"
    ),
}
"""The members that each base class has had in every release. Never add one: all other members can be shared."""

MISSING: Any = object()


class SharedName:
    """A descriptor for a name that means `own` to the user's code and `inherited` to Swarmscope.

    Swarmscope's code gets `inherited` where it spells out the name, as in `scenario.phases`. It gets `own` where it
    looks up a name that the user chose, such as that of a metric or a parameter, with `getattr`.

    `reason` says why `own` is not an override. It is empty if the user needs no warning.
    """

    def __init__(self, name: str, own: Any, inherited: Any, reason: str = "") -> None:
        self.name = name
        self.own = own
        self.inherited = inherited
        self.reason = reason
        self.__wrapped__ = own  # for code that inspects the user's functions

    def __get__(self, instance: object, kind: type) -> Any:
        caller = sys._getframe(1)
        if self.name in caller.f_code.co_names and is_built_in(caller.f_globals.get("__name__", "")):
            return self.read_member(instance, kind)
        if self.name in getattr(instance, "__dict__", ()):
            return vars(instance)[self.name]
        return _bind(self.inherited if self.own is MISSING else self.own, instance, kind)

    def __set__(self, instance: object, value: object) -> None:
        if hasattr(self.own, "__set__"):
            self.own.__set__(instance, value)
        else:
            vars(instance)[self.name] = value

    def read_member(self, instance: object, kind: type) -> Any:
        """Return the value that Swarmscope uses."""
        return _bind(self.inherited, instance, kind)


class _PossibleOverride(SharedName):
    """A property, a field or a method that is an override whenever its value or result has the member's type."""

    def __init__(self, member: BaseMember, own: Any, inherited: Any) -> None:
        super().__init__(member.name, own, inherited)
        self.member = member

    def read_member(self, instance: object, kind: type) -> Any:
        if instance is None and not self.member.is_method:
            return super().read_member(instance, kind)
        own = _bind(self.own, instance, kind)
        if not self.member.is_method:
            return own if self._accepts(own) else self._default(instance, kind)

        @wraps(own)
        def call(*args: Any, **kwargs: Any) -> Any:
            result = own(*args, **kwargs)
            result = list(result) if inspect.isgenerator(result) else result
            return result if self._accepts(result) else self._default(instance, kind)(*args, **kwargs)

        return call

    def _default(self, instance: object, kind: type) -> Any:
        if self.own is self.inherited:  # a field that the user's class declares again
            defaults = self.member.owner()
            return getattr(defaults, self.name)
        return _bind(self.inherited, instance, kind)

    def _accepts(self, value: object) -> bool:
        if self.member.accepts(value):
            return True
        if not isinstance(self.own, MemberDescriptorType):
            self.reason = self.member.type_mismatch(value)
        return False


def _bind(definition: Any, instance: object, kind: type) -> Any:
    return definition.__get__(instance, kind) if hasattr(type(definition), "__get__") else definition


@contextmanager
def sharing_names(
    kind: type, aliases: Mapping[str, str] = {}, is_own: Callable[[object], bool] = lambda _: False
) -> Iterator[None]:
    """Hide the user's own definitions in the new class `kind` during the block, and share their names afterwards.

    `aliases` maps the former names of members to the current ones. A definition for which `is_own` is true never
    overrides a member, not even an original one.
    """
    shared = [] if is_built_in(kind.__module__) else list(_shared_names(kind, aliases, is_own))
    for one in shared:
        if one.name in vars(kind):
            delattr(kind, one.name)
        if inspect.getattr_static(kind, one.name, MISSING) is not one.inherited:
            setattr(kind, one.name, one.inherited)
    yield
    for one in shared:
        one.inherited = inspect.getattr_static(kind, one.name)
        setattr(kind, one.name, one)


def share_names(kind: type) -> None:
    """Share the name of each member that the new class `kind` defines for its own purposes."""
    with sharing_names(kind):
        pass


def _shared_names(kind: type, aliases: Mapping[str, str], is_own: Callable[[object], bool]) -> Iterator[SharedName]:
    """Yield a `SharedName` for each member that the class `kind` defines, or may define, for its own purposes."""
    user_classes = [base for base in kind.__mro__[:-1] if not is_built_in(base.__module__)]
    members = base_members(kind)
    for name in [name for name in members if any(name in vars(base) for base in user_classes)]:
        member = members[aliases.get(name, name)]
        owner = next(base for base in user_classes if name in vars(base))
        own = own_definition(vars(owner)[name])
        is_later = _is_later(members[name])
        if own is MISSING or not (is_later or is_own(own)):
            continue
        inherited = _inherited(kind, member, aliases, is_own)
        if is_own(own):
            yield SharedName(name, own, inherited)
        elif reason := member.mismatch(own, kind):
            yield SharedName(name, own, inherited, "" if isinstance(own, MemberDescriptorType) else reason)
        elif kind.__mro__.index(owner) > kind.__mro__.index(member.owner):
            reason = f"{owner.__name__} must come before {member.owner.__name__} in the list of base classes"
            yield SharedName(name, own, inherited, reason)
        elif _is_ambiguous(member, own, kind):
            yield _PossibleOverride(member, own, inherited)
        elif own is not vars(owner)[name] and owner is not kind:  # a base class could not use it, but `kind` may
            setattr(kind, name, own)
    for name, field in members.items():
        is_later_field = isinstance(field.default, MemberDescriptorType) and _is_later(field)
        if is_later_field and name not in vars(kind) and name in inspect.get_annotations(kind):
            yield _PossibleOverride(field, field.default, field.default)


def _is_ambiguous(member: BaseMember, definition: object, kind: type) -> bool:
    """Return whether only the value or the result of `definition` can tell if it overrides `member`."""
    if member.is_method:
        return member.annotation != "None" and is_used_by_class(member.name, kind)
    return is_computed(definition)


def _inherited(kind: type, member: BaseMember, aliases: Mapping[str, str], is_own: Callable[[object], bool]) -> Any:
    """Return the nearest definition of `member` in the MRO of `kind`, under any of its names, that is an override."""
    names = [member.name, *(old for old, new in aliases.items() if new == member.name)]
    for base in kind.__mro__:
        for found in [vars(base)[name] for name in names if name in vars(base)]:
            if isinstance(found, SharedName):
                return found.inherited
            if is_built_in(base.__module__):
                return found
            if not (is_own(found) or member.mismatch(found, kind) or _is_ambiguous(member, found, kind)):
                return found
    return member.default


def base_members(kind: type) -> dict[str, BaseMember]:
    """Return the members that the class `kind` inherits from the base classes in `ORIGINAL_MEMBERS`, by name."""
    return {name: member for base in reversed(kind.__mro__) for name, member in _members(base).items()}


@lru_cache(maxsize=256)
def _members(base: type) -> dict[str, BaseMember]:
    """Return the members of `base` by name, if it is one of the base classes in `ORIGINAL_MEMBERS`."""
    return {member.name: member for member in members_of(base)} if _key(base) in ORIGINAL_MEMBERS else {}


def _key(base: type) -> str:
    return f"{base.__module__}.{base.__qualname__}"


def original_members(base: type) -> frozenset[str]:
    """Return the names of the members that the base class `base` has had in every release."""
    return frozenset(ORIGINAL_MEMBERS[_key(base)].split())


def _is_later(member: BaseMember) -> bool:
    return member.name not in original_members(member.owner)


def share_name(kind: type, name: str, own: object, reason: str) -> None:
    """Make Swarmscope ignore the definition `own` of the member `name` in the class `kind`, for this `reason`."""
    default = next(vars(base)[name] for base in kind.__mro__ if name in vars(base) and is_built_in(base.__module__))
    setattr(kind, name, SharedName(name, own, default, reason))


def share_instance_attribute(instance: object, base: type, name: str, value: object) -> None:
    """Share `name` if `value`, which is about to be assigned on `instance`, cannot replace that member of `base`."""
    kind, member = type(instance), _members(base).get(name)
    if member is None or not _is_later(member) or is_built_in(kind.__module__):
        return
    current = inspect.getattr_static(kind, name)
    if isinstance(current, SharedName):
        return
    if isinstance(member.default, property) and current is member.default:
        reason = "it must be a property or a class attribute"
    elif member.is_method:
        reason = "" if callable(value) else member.mismatch(value, kind)
    else:
        reason = "" if member.accepts(value) else member.type_mismatch(value)
    if reason:
        setattr(kind, name, SharedName(name, MISSING, current, reason))


def own_definition(definition: Any) -> Any:
    """Return what the user wrote for a `definition` in the namespace of a class."""
    return definition.own if isinstance(definition, SharedName) else definition


def effective_definition(kind: type, name: str) -> Any:
    """Return the definition that Swarmscope uses, or tries first, for the member `name` of the class `kind`."""
    definition = inspect.getattr_static(kind, name)
    if isinstance(definition, _PossibleOverride):
        return definition.own
    return definition.inherited if isinstance(definition, SharedName) else definition


def member_in(base: type, name: str, default: Any) -> Any:
    """Return what the class `base` itself defines for the member `name`, or else `default`."""
    definition = vars(base).get(name, default)
    return default if isinstance(definition, SharedName) else definition


def shared_name_warnings(kind: type) -> list[str]:
    """Return a warning for each definition in the class `kind` that has a member's name but does not override it.

    An attribute that the class reads itself is clearly its own, and gets no warning.
    """
    return [
        f"Swarmscope ignores {kind.__name__}.{name}: {one.reason}. Correct it, or rename it if it is for your own use"
        for name, one in vars(kind).items()
        if isinstance(one, SharedName) and one.reason
        if isinstance(one, _PossibleOverride) or not is_used_by_class(name, kind)
    ]
