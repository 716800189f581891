"""The fields of a message class, and the check of a message against their types."""

from collections.abc import Callable
from dataclasses import fields as dataclass_fields
from dataclasses import is_dataclass
from functools import lru_cache
from typing import Any, get_origin

from msgspec import Struct, ValidationError, inspect, msgpack

from engine.base.errors import abbreviate
from engine.base.introspection import UNDEFINED_TYPE_ERRORS, declared_types

_encode = msgpack.Encoder().encode
_UNSUPPORTED = (TypeError, ValueError, OverflowError, RecursionError, *UNDEFINED_TYPE_ERRORS)
"""The errors of msgspec for an annotation or a value that it cannot represent."""

_CONTAINERS: dict[type, tuple[type, ...]] = {dict: (dict,), list: (list, tuple, set, frozenset)}
"""The containers that are decoded as a dict and as a list."""

_SIMPLE_TYPES: dict[type, str] = {
    inspect.AnyType: "any",
    inspect.NoneType: "none",
    inspect.BoolType: "bool",
    inspect.IntType: "int",
    inspect.FloatType: "float",
    inspect.StrType: "str",
    inspect.BytesType: "bytes",
}


@lru_cache(maxsize=512)
def field_types(kind: type) -> dict[str, Any]:
    """Return the annotation of each field of the class `kind`."""
    if is_dataclass(kind):
        names = tuple([field.name for field in dataclass_fields(kind)])
    else:
        names = getattr(kind, "__struct_fields__", getattr(kind, "_fields", ()))
    hints = declared_types(kind, include_extras=True)
    return {name: hints.get(name, Any) for name in names}


def type_name(annotation: Any) -> str:
    """Return a short name for the type `annotation`, such as `int` or `list[Entry]`."""
    try:
        return _name_of(inspect.type_info(annotation))
    except _UNSUPPORTED:
        return str(getattr(annotation, "__name__", "any"))


def _name_of(info: inspect.Type) -> str:
    match info:
        case inspect.Metadata():
            return _name_of(info.type)
        case inspect.UnionType():
            return " | ".join(map(_name_of, info.types))
        case inspect.LiteralType():
            return " | ".join(map(repr, info.values))
        case inspect.CollectionType():
            return f"list[{_name_of(info.item_type)}]"
        case inspect.TupleType():
            return f"({', '.join(map(_name_of, info.item_types))})"
        case inspect.DictType() | inspect.FrozenDictType():
            return f"dict[{_name_of(info.key_type)}, {_name_of(info.value_type)}]"
    return _SIMPLE_TYPES.get(type(info)) or str(getattr(info, "cls", type(info)).__name__)


@lru_cache(maxsize=512)
def field_checker(kind: type) -> Callable[[Any], str]:
    """Return a function that describes the first invalid field of a message of the class `kind`, or returns "".

    A message that survives encoding and decoding is valid. Only other messages are examined field by field.
    """
    try:
        decode: Callable[[bytes], Any] = msgpack.Decoder(kind, dec_hook=_accept_container).decode
    except _UNSUPPORTED:
        return _first_invalid_field

    def check(message: Any) -> str:
        try:
            decode(_encode(message))
        except (ValidationError, *_UNSUPPORTED):
            return _first_invalid_field(message)
        return ""

    return check if field_types(kind) else _first_invalid_field


def _accept_container(annotation: Any, value: Any) -> Any:
    """Accept the decoded `value` if `annotation` is a subclass of its container type, such as a subclass of dict.

    msgspec encodes such a subclass like its base, but cannot decode it. It refuses a value that is returned unchanged.
    """
    kind = get_origin(annotation) or annotation
    bases: tuple[Any, ...] = _CONTAINERS.get(type(value), ()) if isinstance(kind, type) else ()
    return next((base.__new__(kind) for base in bases if issubclass(kind, base)), value)


def _first_invalid_field(message: Any) -> str:
    kind: Any = type(message)
    for name, annotation in field_types(kind).items():
        value = getattr(message, name)
        if problem := _value_problem(value, annotation):
            return f"its field {name} is {abbreviate(repr(value))} ({problem})"
    return ""


def _value_problem(value: Any, annotation: Any) -> str:
    """Return why `value` does not have the type `annotation`, or "" if it does or if that cannot be decided."""
    is_class = isinstance(annotation, type) and annotation is not Any and not getattr(annotation, "_is_protocol", False)
    is_class = is_class and not hasattr(annotation, "__total__")  # `isinstance` refuses a TypedDict
    if is_class and isinstance(value, annotation) and not isinstance(value, Struct):
        return ""
    try:
        msgpack.decode(_encode(value), type=annotation, dec_hook=_accept_container)
    except ValidationError as error:
        text = str(error).replace("`", "")
        return text[:1].lower() + text[1:]
    except _UNSUPPORTED:
        return f"expected {annotation.__name__}" if is_class and not isinstance(value, annotation) else ""
    return ""
