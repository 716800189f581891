"""Builds JSON values from the events of ruamel.yaml's parser, so that limits apply while the file is read.

Scalars follow YAML 1.2, so timestamps and words such as `no` stay text. In a CloudFormation template, they follow
YAML 1.1, as on AWS. In a definition, CloudFormation's `!Ref`, `!GetAtt` and `!Sub` become placeholders. In a template,
every tag becomes the long form of its function.
"""

import re
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from ruamel.yaml import YAML, events
from ruamel.yaml.error import MarkedYAMLError
from ruamel.yaml.reader import ReaderError

from scenarios.workflow.protocol.asl.errors import DocumentError
from scenarios.workflow.protocol.asl.source import Document, Location, Position
from scenarios.workflow.protocol.asl.values import MAX_DEPTH
from scenarios.workflow.protocol.asl.yaml_scalars import read_yaml_1_1, read_yaml_1_2

MAX_EXPANDED_SIZE = 2_000_000  # characters and values, after aliases are expanded

_STANDARD_TAG = "tag:yaml.org,2002:"
_TEMPLATE = re.compile(r"""^["']?(?:Resources|stepFunctions|provider)["']? *:""", re.MULTILINE)
_CLOUDFORMATION = re.compile(r"""^["']?Resources["']? *:""", re.MULTILINE)


class _Anchor(NamedTuple):
    value: Any
    size: int
    depth: int


def parse_yaml(text: str, label: str, *, detects_cloudformation: bool = False) -> Document:
    """Parse `text`, which messages call `label`. Raises DocumentError.

    With `detects_cloudformation`, a CloudFormation template is read as YAML 1.1.
    """
    document = Document(label)
    read_scalar = read_yaml_1_1 if detects_cloudformation and _CLOUDFORMATION.search(text) else read_yaml_1_2
    try:
        _Builder(document, YAML(typ="safe", pure=True).parse(text), bool(_TEMPLATE.search(text)), read_scalar).build()
    except MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        reason = ", ".join(filter(None, (error.context, error.problem)))
        raise document.syntax_error((mark.line + 1, mark.column + 1), f"invalid YAML: {reason}") from None
    except ReaderError as error:
        position = text.count("\n", 0, error.position) + 1, error.position - text.rfind("\n", 0, error.position)
        raise document.syntax_error(position, "invalid YAML: control characters are not allowed") from None
    except (
        AssertionError,
        ValueError,
        OverflowError,
    ) as error:  # an unknown %YAML version, or an escape beyond Unicode
        raise document.syntax_error((1, 1), f"invalid YAML: {error}") from None
    return document


def _position(event: Any) -> Position:
    return event.start_mark.line + 1, event.start_mark.column + 1


class _Builder:
    def __init__(
        self, document: Document, stream: Iterator[Any], is_template: bool, read_scalar: Callable[[str], Any]
    ) -> None:
        self.read_scalar = read_scalar
        self.is_template = is_template
        self.document = document
        self.stream = stream
        self.anchors: dict[str, _Anchor] = {}
        self.size = 0
        self.deepest = 0  # the greatest depth within the value that is being built

    def build(self) -> None:
        for event in self.stream:
            if not isinstance(event, events.NodeEvent):
                continue
            if self.document.value is None:
                self.document.place((), _position(event))
                self.document.value = self.value(event, ())
            elif self.value(event, ()) is not None:
                raise self.error(event, "the file has a second YAML document; keep only one")

    def error(self, event: Any, message: str) -> DocumentError:
        return self.document.syntax_error(_position(event), message)

    def value(self, event: Any, location: Location) -> Any:
        if isinstance(event, events.AliasEvent):
            return self.alias(event, location)
        size_before, deepest_before = self.size, self.deepest
        self.size += 1
        self.deepest = len(location)
        if self.is_template and event.tag and event.tag.startswith("!"):
            value = self.function(event, location)
        elif isinstance(event, events.ScalarEvent):
            value = self.scalar(event)
        elif event.tag and not event.tag.startswith(_STANDARD_TAG):
            raise self.error(event, f"the YAML tag {event.tag} is not supported here; use a ${{placeholder}}")
        elif isinstance(event, events.SequenceStartEvent):
            value = self.sequence(location)
        else:
            value = self.mapping(location)
        if event.anchor:
            self.anchors[event.anchor] = _Anchor(value, self.size - size_before, self.deepest - len(location))
        self.deepest = max(self.deepest, deepest_before)
        return value

    def function(self, event: Any, location: Location) -> Any:
        """Return a tagged value such as `!Sub text` as `{"Fn::Sub": "text"}`."""
        name = "Ref" if event.tag == "!Ref" else f"Fn::{event.tag[1:]}"
        if isinstance(event, events.ScalarEvent):
            return {name: self.text(event)}
        build = self.sequence if isinstance(event, events.SequenceStartEvent) else self.mapping
        return {name: build((*location, name))}

    def alias(self, event: Any, location: Location) -> Any:
        anchor = self.anchors.get(event.anchor)
        if anchor is None:
            raise self.error(event, f"the alias *{event.anchor} must follow the value that &{event.anchor} marks")
        self.size += anchor.size
        self.deepest = max(self.deepest, len(location) + anchor.depth)
        if self.size > MAX_EXPANDED_SIZE:
            raise self.error(event, f"the aliases are too large: the limit is {MAX_EXPANDED_SIZE:,} characters")
        if self.deepest > MAX_DEPTH:
            raise self.error(event, f"the nesting is too deep: the limit is {MAX_DEPTH} levels")
        return anchor.value

    def text(self, event: Any) -> str:
        """Return the text of a scalar, with escaped surrogate pairs joined."""
        self.size += len(event.value)
        try:
            return str(event.value).encode("utf-16", "surrogatepass").decode("utf-16")
        except UnicodeDecodeError:
            raise self.error(event, "the string contains half of a surrogate pair") from None

    def scalar(self, event: Any) -> Any:
        text = self.text(event)
        if event.tag in ("!Ref", "!GetAtt"):
            return f"${{{text}}}"
        if event.tag in ("!Sub", f"{_STANDARD_TAG}str") or (event.style and not event.tag):
            return text
        if event.tag and not event.tag.startswith(_STANDARD_TAG):
            raise self.error(event, f"the YAML tag {event.tag} is not supported; use a ${{placeholder}}")
        try:
            return self.read_scalar(text)
        except ValueError as error:
            raise self.error(event, str(error)) from None

    def sequence(self, location: Location) -> list[Any]:
        items: list[Any] = []
        while not isinstance(event := next(self.stream), events.SequenceEndEvent):
            self.document.place((*location, len(items)), _position(event))
            items.append(self.value(event, (*location, len(items))))
        return items

    def mapping(self, location: Location) -> dict[str, Any]:
        members: dict[str, Any] = {}
        inherited: dict[str, Any] = {}
        while not isinstance(event := next(self.stream), events.MappingEndEvent):
            if not isinstance(event, events.ScalarEvent):
                raise self.error(event, "a field name must be a string; put quotes around a value that starts with {")
            key = self.text(event)
            self.document.place((*location, key), _position(event))
            value = self.value(next(self.stream), (*location, key))
            if key == "<<" and not event.style:
                for merged in value if isinstance(value, list) else [value]:
                    if not isinstance(merged, dict):
                        raise self.error(event, "the merge key << needs a mapping or a list of mappings")
                    inherited = merged | inherited
                continue
            if key in members:
                self.document.duplicates.append((*location, key))
            members[key] = value
        return inherited | members
