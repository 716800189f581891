"""The fields and the types of the results of AWS's APIs.

`results.zip` has a JSON file for each service, with a list of `shapes` and a spec for each of its `actions`. A spec is:

- `"any"`, `"string"`, `"number"`, `"boolean"`, `"timestamp"`, or `"digits"` for a number in a string;
- `{"fields": {NAME: SPEC}}` for an object, or `{"values": SPEC}` for an object with any field names;
- `{"items": SPEC}` for an array, or `{"enum": [TEXT]}` for a string with known values;
- an index into `shapes`.
"""

import json
import re
from collections.abc import Mapping, Sequence
from functools import cached_property, lru_cache
from pathlib import Path
from typing import Any

from scenarios.workflow.protocol.asl.timestamps import EPOCH, unix_millis
from scenarios.workflow.protocol.asl.values import PLACEHOLDER

OBJECT, ARRAY, STRING, NUMBER, BOOLEAN = "an object", "an array", "a string", "a number", "a boolean"

_SPEC_TYPES = {
    "fields": OBJECT,
    "values": OBJECT,
    "items": ARRAY,
    "enum": STRING,
    "string": STRING,
    "digits": STRING,
    "number": NUMBER,
    "boolean": BOOLEAN,
}
_VALUE_TYPES = {dict: OBJECT, list: ARRAY, str: STRING, int: NUMBER, float: NUMBER, bool: BOOLEAN}
_LEADING_ACRONYM = re.compile(r"[A-Z]+(?![a-z])")
# The SDK for Java renames the fields that are its keywords, and DynamoDB's types. Either name is accepted.
_SDK_SPELLINGS = {
    **{name: (name, f"{name}Value") for name in ("Boolean", "Class", "Default", "Long", "Package", "Public", "Return")},
    **{name: (name, name.capitalize()) for name in ("BOOL", "BS", "NS", "SS")},
    "NULL": ("NULL", "Nul"),
}


def type_of(value: Any) -> str:
    """Return the type of a JSON value, such as OBJECT."""
    return _VALUE_TYPES.get(type(value), "null")


class Shape:
    """The values that one part of a result can have. `type` is empty if it can have any.

    `table` has the specs that indexes refer to. An `aws-sdk` integration (`is_sdk`) differs from an optimized one in
    its field names and timestamps.
    """

    def __init__(self, spec: Any, table: Sequence[Any] = (), *, is_sdk: bool = False) -> None:
        spec = table[spec] if isinstance(spec, int) else spec
        self._kind: str = spec if isinstance(spec, str) else next(iter(spec))
        self._content: Any = None if isinstance(spec, str) else spec[self._kind]
        self._table = table
        self._is_sdk = is_sdk
        self.type = type_of(self.examples[0]) if self._kind == "timestamp" else _SPEC_TYPES.get(self._kind, "")

    @cached_property
    def fields(self) -> Mapping[str, Any]:
        """The specs of its fixed fields, under the names that Step Functions gives them."""
        fields = self._content if self._kind == "fields" else {}
        return {spelling: spec for name, spec in fields.items() for spelling in self._spellings(name)}

    @property
    def enum(self) -> Sequence[str]:
        """The values that the API lists for a string, if any."""
        return self._content if self._kind == "enum" else ()

    @property
    def examples(self) -> Sequence[Any]:
        """Values to use if the API does not allow every value of its type."""
        if self._kind == "timestamp":
            return (EPOCH if self._is_sdk else unix_millis(0),)
        return ("2", "1", "0") if self._kind == "digits" else self.enum

    @property
    def is_attribute(self) -> bool:
        """Whether it is an attribute of a DynamoDB item, which has one field that names its type."""
        return self.fields.get("N") == "digits"

    def admits(self, value: Any) -> bool:
        """Return whether `value` has the right type."""
        return self.type in ("", type_of(value))

    def allows(self, value: Any) -> bool:
        """Return whether `value` has the right type, and is in the enum if there is one. A placeholder may be in it."""
        return self.admits(value) and (not self.enum or value in self.enum or bool(PLACEHOLDER.search(value)))

    def member(self, name: str) -> Shape | None:
        """Return the shape of a field, or None if it cannot have that field."""
        if self._kind == "values":
            return self._part(self._content)
        if name in self.fields:
            return self._part(self.fields[name])
        return None if self.type else ANY

    def item(self) -> Shape:
        """Return the shape of the items of an array."""
        return self._part(self._content) if self._kind == "items" else ANY

    def containing(self, text: str) -> Any:
        """Return a value that is `text` or that has it in a field, or None if no simple value does."""
        if self._kind == "values":
            value = self._part(self._content).containing(text)
            return None if value is None else {"key": value}
        if self._kind == "fields":
            return next(({name: text} for name, spec in self.fields.items() if spec == "string"), None)
        return text if self._kind in ("any", "string") else None

    def with_fields(self, fields: Mapping[str, Any]) -> Shape:
        """Return the shape of an object with these specs added, or in place of its own."""
        return self._part({"fields": {**self.fields, **fields}})

    def _part(self, spec: Any) -> Shape:
        return Shape(spec, self._table, is_sdk=self._is_sdk)

    def _spellings(self, name: str) -> Sequence[str]:
        """Return the names of a field in PascalCase. The SDK for Java writes `DBInstances` as `DbInstances`."""
        capitalized = name[:1].upper() + name[1:]
        if self._is_sdk and capitalized in _SDK_SPELLINGS:
            return _SDK_SPELLINGS[capitalized]
        if self._is_sdk and (acronym := _LEADING_ACRONYM.match(name)):
            return (acronym[0].capitalize() + name[acronym.end() :],)
        return (capitalized,)


ANY = Shape("any")


def api_result(service: str, action: str, *, is_sdk: bool) -> Shape | None:
    """Return the shape of the result of an API action, or None if the models lack it."""
    model = _model(service)
    spec = model["actions"].get(action.lower()) if model else None
    return None if spec is None else Shape(spec, model["shapes"], is_sdk=is_sdk)


@lru_cache(maxsize=32)
def _model(service: str) -> Any:
    from zipfile import ZipFile  # it loads slowly, and the built-in definitions do not need it

    with ZipFile(Path(__file__).with_name("results.zip")) as archive:
        name = f"{service}.json"
        return json.loads(archive.read(name)) if name in archive.namelist() else None
