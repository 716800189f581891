"""Decides which definitions in an author's class override the members of its base class.

A method with a hook's name overrides the hook if it accepts the hook's arguments. A value declares a member if it has
the member's type. Any other definition remains the author's own, because it may be older than the member:

    class Ledger(Scenario):
        phases = 3  # written before Scenario had phases

`Ledger.phases` is 3, and `declared_by(Ledger).phases` is the default. Swarmscope reads members in the second way.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from types import MemberDescriptorType
from typing import Any, NamedTuple, TypeVar, cast

from engine.declarations.authoring.members import (
    BaseMember,
    ListAndMethod,
    author_definitions,
    base_members,
    is_built_in,
    is_computed,
)

T = TypeVar("T")


class Collision(NamedTuple):
    """A definition that has the name of `member`, and does not or may not override it."""

    member: BaseMember
    fallback: Any
    """The definition that Swarmscope uses instead: the nearest override in a base class, or the default."""
    reason: str = ""
    """Why it is not an override. It is empty for a decorated method, whose decorator states its purpose."""
    depends_on_value: bool = False
    """Whether it is a property or a field, which declares the member whenever its value has the member's type."""


class _Checked(NamedTuple):
    """The result for one of the author's classes. Built-in classes have none."""

    collisions: dict[str, Collision]
    assignable: frozenset[str]  # the members that an attribute of an instance can collide with


_CHECKED = "__swarmscope_checked__"
_UNCHECKED = _Checked({}, frozenset())
_MISSING: Any = object()


# Reading declarations


def declared_by(subject: T) -> T:
    """Return the class or instance `subject` as Swarmscope reads it, without the author's own definitions.

    That is `subject` itself if it has none. Use the result only to read a member.
    """
    collisions, assignable = getattr(subject, _CHECKED, _UNCHECKED)
    if collisions or (assignable and not isinstance(subject, type) and not assignable.isdisjoint(vars(subject))):
        return cast("T", _Declarations(subject))
    return subject


class _Declarations:
    """The members of a class or an instance that has collisions."""

    __slots__ = ("_subject",)

    def __init__(self, subject: object) -> None:
        self._subject = subject

    def __getattr__(self, name: str) -> Any:
        subject = self._subject
        collision = _collision(subject, name)
        if collision is None:
            return getattr(subject, name)
        instance, kind = (None, subject) if isinstance(subject, type) else (subject, type(subject))
        fallback = collision.fallback
        return fallback.__get__(instance, kind) if hasattr(type(fallback), "__get__") else fallback


def _collision(subject: object, name: str) -> Collision | None:
    """Return the collision that keeps Swarmscope from using the attribute `name` of a class or an instance, if any."""
    collisions, assignable = getattr(subject, _CHECKED, _UNCHECKED)
    collision: Collision | None = collisions.get(name)
    if isinstance(subject, type):
        return collision
    if name in assignable and name in vars(subject):
        kind = type(subject)
        member = base_members(kind)[name]
        reason = member.instance_mismatch(vars(subject)[name])
        return Collision(member, effective_definition(kind, name), reason) if reason else None
    if collision and collision.depends_on_value:
        reason = collision.member.instance_mismatch(getattr(subject, name))
        return collision._replace(reason=reason) if reason else None
    return collision


def ignored_definitions(subject: object) -> dict[str, Collision]:
    """Return the definitions of a class or an instance that Swarmscope ignores for a `reason`, by name."""
    collisions, assignable = getattr(subject, _CHECKED, _UNCHECKED)
    assigned = [] if isinstance(subject, type) or not assignable else sorted(assignable.intersection(vars(subject)))
    ignored = {}
    for name in (*collisions, *assigned):
        try:
            collision = _collision(subject, name)
        except Exception:  # a property without a value so far; the code that needs its value reports the error
            continue
        if collision and collision.reason:
            ignored[name] = collision
    return ignored


def collisions_of(kind: type) -> dict[str, Collision]:
    """Return the collisions of the class `kind` by name, including those of inherited definitions."""
    checked: _Checked = vars(kind).get(_CHECKED, _UNCHECKED)
    return checked.collisions


def effective_definition(kind: type, name: str) -> Any:
    """Return the definition that Swarmscope uses for the member `name` of the class `kind`."""
    collision = collisions_of(kind).get(name)
    return collision.fallback if collision else inspect.getattr_static(kind, name)


def is_overridden(kind: type, name: str) -> bool:
    """Return whether Swarmscope uses another definition of `name` for the class `kind` than the default."""
    return effective_definition(kind, name) is not base_members(kind)[name].default


def member_in(base: type, name: str, default: Any) -> Any:
    """Return what the class `base` itself declares for the member `name`, or else `default`."""
    return default if name in collisions_of(base) else vars(base).get(name, default)


# Checking a new class


def check_overrides(kind: type) -> None:
    """Record the collisions of the new class `kind`."""
    with checking_overrides(kind):
        pass


@contextmanager
def checking_overrides(
    kind: type,
    aliases: Mapping[str, str] = {},
    is_decorated: Callable[[object], bool] = lambda _: False,
    *,
    has_instance_attributes: bool = False,
) -> Iterator[None]:
    """Record the collisions of the new class `kind`, and hide them during the block, which may derive declarations.

    `aliases` maps the former names of members to the current ones. A definition for which `is_decorated` is true never
    overrides a member, not even an original one.
    """
    if is_built_in(kind.__module__):
        yield
        return
    definitions = author_definitions(kind)
    collisions = dict(_find_collisions(kind, definitions, aliases, is_decorated))
    written = set(vars(kind))
    setattr(kind, _CHECKED, _UNCHECKED)
    for name in collisions.keys() & definitions.keys():
        _define(kind, name, collisions[name].fallback)
    yield
    for name in collisions.keys() & definitions.keys():
        own, fallback = definitions[name], inspect.getattr_static(kind, name)
        collisions[name] = collisions[name]._replace(fallback=fallback)
        if collisions[name].member.is_original and isinstance(fallback, tuple):
            setattr(kind, name, ListAndMethod(fallback, own))
        elif name in written:
            setattr(kind, name, own)
        else:
            _define(kind, name, own)
    later = [name for name, member in base_members(kind).items() if not member.is_original]
    setattr(kind, _CHECKED, _Checked(collisions, frozenset(later if has_instance_attributes else ())))


def _define(kind: type, name: str, definition: object) -> None:
    """Make `definition` the attribute `name` of the class `kind`, by inheritance if possible."""
    if name in vars(kind):
        delattr(kind, name)
    if inspect.getattr_static(kind, name, _MISSING) is not definition:
        setattr(kind, name, definition)


def ignore_definition(kind: type, name: str, reason: str) -> None:
    """Make Swarmscope use the default of the member `name` in the author's class `kind`, for this `reason`."""
    default = next(vars(base)[name] for base in kind.__mro__ if name in vars(base) and is_built_in(base.__module__))
    collisions_of(kind)[name] = Collision(base_members(kind)[name], default, reason)


def _find_collisions(
    kind: type, definitions: Mapping[str, Any], aliases: Mapping[str, str], is_decorated: Callable[[object], bool]
) -> Iterator[tuple[str, Collision]]:
    """Yield the name and the collision of each of the author's `definitions` that is not certainly an override."""
    members = base_members(kind)
    annotated = {
        name for base in kind.__mro__ if not is_built_in(base.__module__) for name in inspect.get_annotations(base)
    }
    for name, named in members.items():
        member = members[aliases.get(name, name)]
        own = definitions.get(name, _MISSING)
        if named.is_original and not is_decorated(own):
            continue
        if member.is_field and own is _MISSING and name in annotated:  # the class declares the field again
            yield name, Collision(member, getattr(member.owner(), name), depends_on_value=True)
        if own is _MISSING:
            continue
        fallback = _fallback(kind, member, aliases, is_decorated)
        owner = next(base for base in kind.__mro__ if name in vars(base) and not is_built_in(base.__module__))
        if is_decorated(own):
            yield name, Collision(member, fallback)
        elif reason := member.mismatch(own):
            yield name, Collision(member, fallback, reason)
        elif kind.__mro__.index(owner) > kind.__mro__.index(member.owner):
            reason = f"{owner.__name__} must come before {member.owner.__name__} in the list of base classes"
            yield name, Collision(member, fallback, reason)
        elif isinstance(own, MemberDescriptorType) and fallback is not member.default:
            yield name, Collision(member, fallback)  # a field, in a class that declares the member too
        elif is_computed(own):
            yield name, Collision(member, fallback, depends_on_value=True)


def _fallback(
    kind: type, member: BaseMember, aliases: Mapping[str, str], is_decorated: Callable[[object], bool]
) -> Any:
    """Return the nearest definition of `member` in the MRO of `kind`, under any of its names, that is an override."""
    names = [member.name, *(old for old, new in aliases.items() if new == member.name)]
    for base in kind.__mro__:
        for name in [name for name in names if name in vars(base)]:
            found = vars(base)[name]
            if name in collisions_of(base):
                return collisions_of(base)[name].fallback
            if is_built_in(base.__module__) or not (
                is_decorated(found) or member.mismatch(found) or is_computed(found)
            ):
                return found
    return member.default
