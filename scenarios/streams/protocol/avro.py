"""Parses and validates Avro schemas, as in "Schema Declaration" of the Avro specification."""

import json
import re
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

from engine.base.errors import SwarmscopeError, abbreviate

MAX_SCHEMA_CHARS = 100_000
MAX_DEPTH = 100  # of nested JSON objects and arrays

PRIMITIVES = ("null", "boolean", "int", "long", "float", "double", "bytes", "string")
NAMED_TYPES = ("record", "enum", "fixed")
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
_DEFAULT_TYPES: dict[str, tuple[type, ...]] = {
    "null": (type(None),),
    "boolean": (bool,),
    **dict.fromkeys(("int", "long"), (int,)),
    **dict.fromkeys(("float", "double"), (int, float)),
    **dict.fromkeys(("bytes", "string", "enum", "fixed"), (str,)),
    **dict.fromkeys(("record", "map"), (dict,)),
    "array": (list,),
}
"""The JSON values that can be the default of each type."""


class SchemaError(SwarmscopeError):
    """A text is not a valid Avro schema."""


@dataclass(eq=False)
class Schema:
    """A type. `kind` is a primitive, one of `NAMED_TYPES`, `array`, `map` or `union`. A record may contain itself."""

    kind: str
    name: str = ""  # the full name of a named type
    aliases: tuple[str, ...] = ()
    children: list[Schema] = field(default_factory=list)  # a union's branches, an array's items or a map's values
    fields: list[Field] = field(default_factory=list)
    symbols: tuple[str, ...] = ()
    has_default_symbol: bool = False
    size: int = 0

    @property
    def short_name(self) -> str:
        """The name without its namespace."""
        return self.name.rpartition(".")[2]

    def __str__(self) -> str:
        if self.kind == "fixed":
            return f"fixed {self.name} of size {self.size}"
        if self.kind == "union":
            return " or ".join(map(str, self.children)) or "an empty union"
        return f"{self.kind} {self.name}".strip()


@dataclass(eq=False)
class Field:
    """A field of a record."""

    name: str
    type: Schema
    aliases: tuple[str, ...]
    has_default: bool


@lru_cache(maxsize=64)
def parse_schema(text: str) -> Schema:
    """Return the schema in the JSON `text`. Raises SchemaError if it is invalid, too long or too deeply nested."""
    return _Parser().parse(decode_json(text), "", "the schema")


def decode_json(text: str) -> Any:
    """Return the JSON value in `text`. Raises SchemaError if it is invalid, too long or too deeply nested."""
    if len(text) > MAX_SCHEMA_CHARS:
        raise SchemaError(f"the schema is too long: the limit is {MAX_SCHEMA_CHARS:,} characters")
    too_deep = SchemaError(f"the schema is nested too deeply: the limit is {MAX_DEPTH} levels")
    try:
        value = json.loads(text)
    except json.JSONDecodeError as error:
        raise SchemaError(f"line {error.lineno}, column {error.colno} is not valid JSON: {error.msg}") from None
    except RecursionError:
        raise too_deep from None
    except ValueError:
        raise SchemaError("the schema contains a number with too many digits") from None
    level = [value]
    for _ in range(MAX_DEPTH + 1):
        level = [child for parent in level for child in _json_children(parent)]
    if level:
        raise too_deep
    return value


def _json_children(value: Any) -> list[Any]:
    if isinstance(value, dict):
        return list(value.values())
    return value if isinstance(value, list) else []


class _Parser:
    """Parses one schema. In each method, `namespace` is the enclosing one, and `where` locates an error."""

    def __init__(self) -> None:
        self._named: dict[str, Schema] = {}

    def parse(self, value: Any, namespace: str, where: str) -> Schema:
        """Return the type that the JSON `value` declares or refers to."""
        if isinstance(value, str):
            return self._reference(value, namespace, where)
        if isinstance(value, list):
            return self._union(value, namespace, where)
        if not isinstance(value, dict):
            raise SchemaError(f"{where} has the type {_quote(value)}; a type is a name, an object or an array")
        kind = _attribute(value, "type", str, where)
        if kind in ("array", "map"):
            element = _attribute(value, "items" if kind == "array" else "values", object, where)
            return Schema(kind, children=[self.parse(element, namespace, where)])
        if kind in NAMED_TYPES:
            return self._define(kind, value, namespace, where)
        return self._reference(kind, namespace, where)

    def _reference(self, name: str, namespace: str, where: str) -> Schema:
        if name in PRIMITIVES:
            return Schema(name)
        schema = self._named.get(_full_name(name, namespace))
        if schema is None:
            raise SchemaError(
                f"{where} has the unknown type {_quote(name)}; use {', '.join(PRIMITIVES)} or a type defined earlier"
            )
        return schema

    def _union(self, values: list[Any], namespace: str, where: str) -> Schema:
        branches = [self.parse(value, namespace, where) for value in values]
        if any(branch.kind == "union" for branch in branches):
            raise SchemaError(f"{where} has a union directly inside a union; merge the two")
        _check_unique([branch.name or branch.kind for branch in branches], "union branch", where)
        return Schema("union", children=branches)

    def _define(self, kind: str, value: dict[str, Any], namespace: str, where: str) -> Schema:
        if value.get("namespace") is not None:
            namespace = _attribute(value, "namespace", str, where)
        name = _full_name(_attribute(value, "name", str, where), namespace)
        for part in name.split("."):
            _check_name(part, where)
        if name in self._named or name in PRIMITIVES:
            raise SchemaError(f"{where} defines the type {_quote(name)} again; refer to it by its name")
        where = f"{kind} {abbreviate(name)}"
        schema = self._named[name] = Schema(kind, name, _aliases(value, where))
        if kind == "record":
            namespace = name.rpartition(".")[0]
            schema.fields = [self._field(item, namespace, where) for item in _attribute(value, "fields", list, where)]
            _check_unique([item.name for item in schema.fields], "field", where)
        elif kind == "enum":
            schema.symbols = tuple([_check_name(item, where) for item in _attribute(value, "symbols", list, where)])
            _check_unique(list(schema.symbols), "symbol", where)
            schema.has_default_symbol = _has_default(value, schema, where)
        else:
            schema.size = _attribute(value, "size", int, where)
            if schema.size < 0:
                raise SchemaError(f"{where} has the size {_quote(schema.size)}; a size is 0 or more")
        return schema

    def _field(self, value: Any, namespace: str, where: str) -> Field:
        if not isinstance(value, dict):
            raise SchemaError(f'{where} has the field {_quote(value)}; a field is an object with "name" and "type"')
        name = _check_name(_attribute(value, "name", str, f"a field of {where}"), where)
        where = f"field {abbreviate(name)} of {where}"
        schema = self.parse(_attribute(value, "type", object, where), namespace, where)
        return Field(name, schema, _aliases(value, where), _has_default(value, schema, where))


def _quote(value: Any) -> str:
    return abbreviate(json.dumps(value))


def _full_name(name: str, namespace: str) -> str:
    return name if "." in name or not namespace else f"{namespace}.{name}"


def _attribute(value: dict[str, Any], key: str, expected: type, where: str) -> Any:
    """Return the required attribute `key`, which must have the `expected` type unless that is `object`."""
    if key not in value:
        raise SchemaError(f'{where} has no "{key}"; add it')
    if expected is not object and type(value[key]) is not expected:
        description = {str: "a string", list: "an array", int: "a whole number"}[expected]
        raise SchemaError(f'{where} has {_quote(value[key])} as its "{key}"; it must be {description}')
    return value[key]


def _aliases(value: dict[str, Any], where: str) -> tuple[str, ...]:
    aliases = _attribute(value, "aliases", list, where) if "aliases" in value else []
    if not all(isinstance(alias, str) for alias in aliases):
        raise SchemaError(f"{where} has the aliases {_quote(aliases)}; each must be a string")
    return tuple(aliases)


def _check_name(name: Any, where: str) -> str:
    if not (isinstance(name, str) and _NAME.fullmatch(name)):
        raise SchemaError(f"{where} has the invalid name {_quote(name)}; use letters, digits and _, and no digit first")
    return name


def _check_unique(names: list[str], noun: str, where: str) -> None:
    seen = set()
    for name in names:
        if name in seen:
            raise SchemaError(f"{where} has the {noun} {_quote(name)} twice; remove one")
        seen.add(name)


def _has_default(value: dict[str, Any], schema: Schema, where: str) -> bool:
    """Return whether `value` declares a default. Raises SchemaError if the default does not have the type `schema`."""
    if "default" not in value:
        return False
    default = value["default"]
    for option in schema.children if schema.kind == "union" else [schema]:
        if type(default) in _DEFAULT_TYPES[option.kind] and (option.kind != "enum" or default in option.symbols):
            return True
    raise SchemaError(f"{where} has the default {_quote(default)}; it must be a value of {abbreviate(str(schema))}")
