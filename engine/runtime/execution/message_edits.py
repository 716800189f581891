"""The `edit` command: changes fields of a message in flight, whatever its type."""

import builtins
import dataclasses
from collections.abc import Collection, Mapping
from typing import Any, Union, get_args, get_origin, is_typeddict

import msgspec

from engine.base.errors import CommandError
from engine.base.introspection import UNDEFINED_TYPE_ERRORS, declared_types, describe_undefined_type
from engine.declarations.envelope import Envelope
from engine.declarations.labels import field_named

# The static site has Python 3.14, which lacks both classes. No value is an instance of an empty tuple.
_FROZENDICT: Any = getattr(builtins, "frozendict", ())
_SENTINEL: Any = getattr(builtins, "sentinel", ())


def edit_message(message: Any, fields: dict[str, Any]) -> Any:
    """Return a copy of `message` with `fields` replaced. A field may be given by its label.

    Raise CommandError for an unknown field or a wrong type.
    """
    if isinstance(message, Envelope):
        return msgspec.structs.replace(message, body=edit_message(message.body, fields))
    fields = {field_named(message, name): value for name, value in fields.items()}
    if isinstance(message, msgspec.Struct):
        _check_fields(message.__struct_fields__, fields)
        hints = declared_types(type(message))
        try:
            typed = {name: _convert_unbounded(value, hints.get(name, Any)) for name, value in fields.items()}
        except (msgspec.ValidationError, TypeError) as error:
            raise CommandError(f"invalid value for the message: {str(error)[:1].lower()}{str(error)[1:]}") from None
        except UNDEFINED_TYPE_ERRORS as error:
            raise CommandError(f"cannot read the type of the field: {describe_undefined_type(error)}") from None
        return msgspec.structs.replace(message, **typed)
    names = getattr(message, "_fields", None)
    if names is not None:  # a named tuple
        _check_fields(names, fields)
        return message._replace(**fields)
    if isinstance(message, tuple):
        numbered = {str(index): part for index, part in enumerate(message)}
        return tuple({**_check_fields(numbered, fields), **fields}.values())
    if isinstance(message, Mapping):
        edited = {**_check_fields(message, fields), **fields}
        return _FROZENDICT(edited) if isinstance(message, _FROZENDICT) else edited
    if dataclasses.is_dataclass(message) and not isinstance(message, type):
        _check_fields([field.name for field in dataclasses.fields(message)], fields)
        return dataclasses.replace(message, **fields)
    if set(fields) == {"value"}:
        return fields["value"]
    raise CommandError("the message is a single value; edit it as value=…")


def editable_fields(message: Any) -> dict[str, Any]:
    """Return the fields that `edit_message` can change, as plain data. Bytes and other opaque values are left out."""
    if isinstance(message, Envelope):
        return {} if message.body is None else editable_fields(message.body)
    if isinstance(message, msgspec.Struct):
        fields = msgspec.structs.asdict(message)
    elif isinstance(message, tuple):
        fields = dict(zip(getattr(message, "_fields", map(str, range(len(message)))), message, strict=True))
    elif isinstance(message, Mapping):
        fields = {name: value for name, value in message.items() if isinstance(name, str)}
    elif dataclasses.is_dataclass(message) and not isinstance(message, type):
        fields = {field.name: getattr(message, field.name) for field in dataclasses.fields(message)}
    else:
        fields = {"value": message}
    return {name: value for name, value in fields.items() if _is_plain(value)}


def _is_plain(value: Any) -> bool:
    if isinstance(value, list | tuple):
        return all(map(_is_plain, value))
    if isinstance(value, Mapping):
        return all(isinstance(key, str) and _is_plain(part) for key, part in value.items())
    return value is None or isinstance(value, str | int | float)


def _convert_unbounded(value: Any, kind: Any) -> Any:
    """Convert plain data to the type `kind`, ignoring the bounds declared on its fields.

    An edited message may contain anything. Validating it is the receiver's job.
    """
    parts = get_args(kind)
    if isinstance(kind, type) and issubclass(kind, msgspec.Struct) and isinstance(value, Mapping):
        hints = declared_types(kind)
        return kind(**{name: _convert_unbounded(part, hints[name]) for name, part in value.items() if name in hints})
    if get_origin(kind) is tuple and parts and isinstance(value, (list, tuple)):
        parts = parts[:1] * len(value) if parts[-1] is Ellipsis else parts
        if len(parts) != len(value):
            raise TypeError(f"expected {len(parts)} values, got {len(value)}")
        return tuple([_convert_unbounded(*pair) for pair in zip(value, parts, strict=True)])
    if get_origin(kind) is Union and (sentinels := [part for part in parts if isinstance(part, _SENTINEL)]):
        named = [one for one in sentinels if one.__name__ == value]
        others = tuple([part for part in parts if part not in sentinels]) or (None,)
        return named[0] if named else _convert_unbounded(value, Union[others])  # noqa: UP007
    converted = msgspec.convert(value, kind)
    return {**value, **converted} if is_typeddict(kind) else converted  # msgspec drops extra items


def _check_fields[T: Collection[str]](names: T, fields: Mapping[str, Any]) -> T:
    """Return `names`. Raise CommandError if one of `fields` is not among them."""
    for name in fields:
        if name not in names:
            raise CommandError(f"the message has no field {name!r}; its fields are {', '.join(map(str, names))}")
    return names
