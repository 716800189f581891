"""Symbols: what is known about a value before the execution runs."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple

from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.asl.values import from_text

MAX_OPTIONS = 64  # of one symbol; further ones are dropped

TEXT = "text"
"""The example of a string whose content does not matter."""
NUMBER = 2
"""The example of a number. It is small, because it may be the limit of a loop."""


class Encoding(NamedTuple):
    """How a string holds a value: as `json`, as `base64`, or as the `parts` of an array around a `separator`."""

    name: str
    separator: str = ""


JSON = Encoding("json")
BASE64 = Encoding("base64")


class Symbol:
    """A value about which nothing is known. It is also the base class of symbols."""

    @property
    def is_array(self) -> bool:
        """Whether the value is known to be an array."""
        return False

    @property
    def fixed_type(self) -> str:
        """The type that the service which returns the value gives it, or an empty string."""
        return ""

    def options(self) -> Sequence[Symbol]:
        """Return the symbols that the value may be."""
        return (self,)

    def member(self, name: str) -> Symbol:
        """Return a field of the value."""
        return UNKNOWN

    def item(self, index: int | None = None) -> Symbol:
        """Return an item of the value; without an `index`, any item."""
        return UNKNOWN

    def length(self) -> Symbol:
        """Return the number of its items."""
        return UNKNOWN

    def decoded(self, encoding: Encoding) -> Symbol:
        """Return the value that this string holds."""
        return UNKNOWN

    def expect(self, example: Any) -> None:
        """Note that the value must be like `example`. An example of an array may have one item."""

    def child(self, key: str | int) -> Symbol:
        """Return a field or an item."""
        return self.member(key) if isinstance(key, str) else self.item(key)


UNKNOWN = Symbol()


class Absent(Symbol):
    """A value that never exists, for the `reason` given, if there is one. `state` produces the data that lacks it."""

    def __init__(self, reason: str = "", state: str = "") -> None:
        self.state = state
        self.reason = reason

    def member(self, name: str) -> Symbol:
        return self

    def item(self, index: int | None = None) -> Symbol:
        return self


def _not_built(builder: str, key: str | int) -> Absent:
    part = f"the field {key!r}" if isinstance(key, str) else f"the item {key}"
    return Absent(builder and f"the state {builder} builds this data without {part}", builder)


class Known(Symbol):
    """A literal value. `builder` is the state that has it, if any."""

    def __init__(self, value: Any, builder: str = "") -> None:
        self.value = value
        self.builder = builder

    @property
    def is_array(self) -> bool:
        return isinstance(self.value, list)

    def member(self, name: str) -> Symbol:
        if isinstance(self.value, dict) and name in self.value:
            return Known(self.value[name], self.builder)
        return _not_built(self.builder, name)

    def item(self, index: int | None = None) -> Symbol:
        items = self.value[:MAX_OPTIONS] if isinstance(self.value, list) else []
        return Array([Known(item, self.builder) for item in items], self.builder).item(index)

    def length(self) -> Symbol:
        return Known(len(self.value)) if isinstance(self.value, list) else UNKNOWN

    def decoded(self, encoding: Encoding) -> Symbol:
        try:
            return Known(from_text(self.value)) if encoding == JSON and isinstance(self.value, str) else UNKNOWN
        except ValueError:
            return UNKNOWN


class Record(Symbol):
    """An object that the state `builder` has built. Fields other than its own come from `base`, if it has one."""

    def __init__(self, fields: Mapping[str, Symbol], builder: str = "", base: Symbol | None = None) -> None:
        self.fields = fields
        self.builder = builder
        self.base = base

    def member(self, name: str) -> Symbol:
        if name in self.fields:
            return self.fields[name]
        return self.base.member(name) if self.base else _not_built(self.builder, name)


class Array(Symbol):
    """An array with one symbol for each item."""

    def __init__(self, items: Sequence[Symbol], builder: str = "") -> None:
        self.items = items
        self.builder = builder

    @property
    def is_array(self) -> bool:
        return True

    def item(self, index: int | None = None) -> Symbol:
        if index is None:
            return join(self.items) if self.items else Absent()
        return self.items[index] if -len(self.items) <= index < len(self.items) else _not_built(self.builder, index)

    def length(self) -> Symbol:
        return Known(len(self.items))

    def expect(self, example: Any) -> None:
        if example and isinstance(example, list):
            self.item().expect(example[0])


class Repeated(Array):
    """An array with one symbol for all items. `size` is its length."""

    def __init__(self, element: Symbol, size: Symbol = UNKNOWN, builder: str = "") -> None:
        super().__init__((element,), builder)
        self.size = size

    def item(self, index: int | None = None) -> Symbol:
        return self.items[0]

    def length(self) -> Symbol:
        return self.size


class Encoded(Symbol):
    """A string that holds `content`."""

    def __init__(self, content: Symbol, encoding: Encoding) -> None:
        self.content = content
        self.encoding = encoding

    def decoded(self, encoding: Encoding) -> Symbol:
        return self.content if encoding == self.encoding else UNKNOWN


class Composite(Symbol):
    """A symbol that passes every question on to the symbols that it consists of."""

    def derive(self, step: Callable[[Symbol], Symbol]) -> Symbol:
        """Return the result of `step` for the symbols that it consists of."""
        return join(map(step, self.options()))

    @property
    def is_array(self) -> bool:
        return any(option.is_array for option in self.options())

    @property
    def fixed_type(self) -> str:
        types = {option.fixed_type for option in self.options()}
        return types.pop() if len(types) == 1 else ""

    def member(self, name: str) -> Symbol:
        return self.derive(lambda symbol: symbol.member(name))

    def item(self, index: int | None = None) -> Symbol:
        return self.derive(lambda symbol: symbol.item(index))

    def length(self) -> Symbol:
        return self.derive(lambda symbol: symbol.length())

    def decoded(self, encoding: Encoding) -> Symbol:
        return self.derive(lambda symbol: symbol.decoded(encoding))

    def expect(self, example: Any) -> None:
        for option in self.options():
            option.expect(example)


class OneOf(Composite):
    """A value that depends on the way by which the execution came."""

    def __init__(self, options: Sequence[Symbol]) -> None:
        self._options = options

    def options(self) -> Sequence[Symbol]:
        return self._options


class Inherited(Composite):
    """A field of `base` that is looked up only if it is used, so that it is not demanded without need."""

    def __init__(self, base: Symbol, name: str) -> None:
        self._base = base
        self._name = name

    @cached_property
    def _field(self) -> Symbol:
        return self._base.member(self._name)

    def options(self) -> Sequence[Symbol]:
        return (self._field,)


def join(symbols: Iterable[Symbol]) -> Symbol:
    """Return a symbol for any of `symbols`."""
    flat = (option for symbol in symbols for option in (symbol.options() if isinstance(symbol, OneOf) else (symbol,)))
    options = list(dict.fromkeys(flat))[:MAX_OPTIONS]
    return options[0] if len(options) == 1 else OneOf(options) if options else UNKNOWN


def leaves(symbol: Symbol) -> list[Symbol]:
    """Return the symbols that `symbol` may be, without any that consist of others."""
    return (
        [leaf for option in symbol.options() for leaf in leaves(option)] if isinstance(symbol, Composite) else [symbol]
    )


def why_absent(symbol: Symbol) -> str:
    """Return the reason why `symbol` never has a value, or an empty string if it may have one."""
    origins = leaves(symbol)
    reasons = [origin.reason for origin in origins if isinstance(origin, Absent)]
    return next(filter(None, reasons), "") if len(reasons) == len(origins) else ""


def literal_of(symbol: Symbol) -> Any:
    """Return the first literal value that `symbol` may have, or MISSING."""
    return next((leaf.value for leaf in leaves(symbol) if isinstance(leaf, Known)), MISSING)


def with_field(data: Symbol, keys: Sequence[str | int], value: Symbol) -> Symbol:
    """Return `data` with `value` at `keys`, as a ResultPath puts it there."""
    if not keys:
        return value
    key = keys[0]
    if isinstance(key, int):
        return Repeated(join([with_field(data.item(key), keys[1:], value), data.item()]), data.length())
    record = _as_record(data)
    inner = record.fields.get(key, Inherited(record.base, key) if record.base else Record({}))
    return Record({**record.fields, key: with_field(inner, keys[1:], value)}, record.builder, record.base)


def _as_record(data: Symbol) -> Record:
    """Merge the options of `data` into one Record, so that a long definition builds no long chain of them."""
    if isinstance(data, Inherited):
        return Record({}, base=data)
    data.expect({})
    options = data.options() if isinstance(data, OneOf) else (data,)
    records = [option if isinstance(option, Record) else Record({}, base=option) for option in options]
    if len(records) == 1:
        return records[0]
    fields: dict[str, list[Symbol]] = {name: [] for record in records for name in record.fields}
    for record in records:
        for name, symbols in fields.items():
            if name in record.fields:
                symbols.append(record.fields[name])
            else:
                symbols.append(Inherited(record.base, name) if record.base else _not_built(record.builder, name))
    bases = [record.base for record in records if record.base]
    merged = {name: join(symbols) for name, symbols in fields.items()}
    return Record(merged, records[0].builder, join(bases) if bases else None)
