"""Finds the state machines in a CloudFormation, SAM or Serverless Framework template, and their definitions."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path
from typing import Any

from engine.base.commands.selection import suggest
from engine.base.errors import FileError, abbreviate
from scenarios.inputs.text import FileType, user_path
from scenarios.workflow.asl.documents import read_document
from scenarios.workflow.asl.errors import DocumentError
from scenarios.workflow.asl.json_reader import parse_json
from scenarios.workflow.asl.source import Document, Location
from scenarios.workflow.cloudformation import Resolver, TextLimitError

STATE_MACHINE_TYPES = ("AWS::Serverless::StateMachine", "AWS::StepFunctions::StateMachine")

_EMBEDDED_FIELDS = ("Definition", "DefinitionString", "definition")  # the last is the Serverless Framework's
_LOCATION_FIELDS = ("DefinitionUri", "DefinitionS3Location")
_PLUGIN_SECTION = ("stepFunctions", "stateMachines")  # of the plugin serverless-step-functions
_SERVERLESS_ADVICE = (
    "variables of the Serverless Framework, such as ${file(…)}, are not resolved, "
    "so save the output of `serverless print` and use that file"
)


def is_template(document: Document) -> bool:
    """Return whether `document` is a template rather than a definition."""
    value = document.value
    return isinstance(value, dict) and "States" not in value and ("Resources" in value or _is_serverless(document))


def _is_serverless(template: Document) -> bool:
    return "stepFunctions" in template.value or {"service", "provider"} <= template.value.keys()


def _object_at(template: Document, location: Location) -> dict[str, Any]:
    """Return the object at `location`, or an empty one if there is none."""
    value = template.value
    for key in location:
        value = value.get(key) if isinstance(value, dict) else None
    return value if isinstance(value, dict) else {}


def _machine_locations(template: Document) -> dict[str, Location]:
    """Return where the properties of each state machine are."""
    resources = ("resources", "Resources") if _is_serverless(template) else ("Resources",)
    locations: dict[str, Location] = {name: (*_PLUGIN_SECTION, name) for name in _object_at(template, _PLUGIN_SECTION)}
    for name in _object_at(template, resources):
        if _object_at(template, (*resources, name)).get("Type") in STATE_MACHINE_TYPES:
            locations[name] = (*resources, name, "Properties")
    return locations


def machine_names(template: Document) -> list[str]:
    """Return the logical IDs of the state machines in `template`. Raises DocumentError if there is none."""
    if names := list(_machine_locations(template)):
        return names
    if _is_serverless(template):
        message = f"this file has no state machine under stepFunctions.stateMachines; {_SERVERLESS_ADVICE}"
        raise template.error(_PLUGIN_SECTION, message)
    message = f"this CloudFormation template has no resource of the type {' or '.join(STATE_MACHINE_TYPES)}"
    raise template.error(("Resources",), message)


def choose_machine(template: Document, name: str) -> str:
    """Return the state machine `name` of `template` or, without a name, its only one. Raises FileError."""
    names = machine_names(template)
    if name in names or (len(names) == 1 and not name):
        return name or names[0]
    if name:
        hint = suggest(name, names) or f"; it has {', '.join(names)}"
        raise FileError(f"{template.label} has no state machine {abbreviate(name)!r}{hint}")
    raise FileError(
        f"{template.label} has {len(names)} state machines: {', '.join(names)}; "
        f"choose one, such as -p state_machine={names[0]}"
    )


def _in_any_case(path: Path) -> Path:
    """Return `path` or, if it is missing, the one file whose name differs only in case, as macOS and Windows do."""
    with suppress(OSError, ValueError, FileError):
        if not (file := user_path(path)).exists():
            names = [entry.name for entry in file.parent.iterdir() if entry.name.lower() == path.name.lower()]
            return path.with_name(names[0]) if len(names) == 1 else path
    return path


class StateMachineResource:
    """The state machine `name` of a template. Its methods raise DocumentError."""

    def __init__(self, template: Document, name: str) -> None:
        self._template = template
        self._name = name
        self._location = _machine_locations(template)[name]
        self._resolver = Resolver(template.value)
        self._properties = _object_at(template, self._location)
        self._field = next((key for key in (*_EMBEDDED_FIELDS, *_LOCATION_FIELDS) if key in self._properties), "")
        if self._location[:-1] == _PLUGIN_SECTION and not _object_at(template, (*self._location, "definition")):
            raise self._error(f"{name} has no definition in this file; {_SERVERLESS_ADVICE}")
        if not self._field:
            raise self._error(f"{name} needs the property Definition, DefinitionString or DefinitionUri")

    @property
    def is_embedded(self) -> bool:
        """Whether the definition is in the template itself."""
        return self._field in _EMBEDDED_FIELDS

    def definition_path(self) -> str:
        """Return the path of the file that has the definition, unless that is embedded."""
        uri = self._property(self._field)
        if not isinstance(uri, str) or "://" in uri or "${" in uri or not uri:
            raise self._error(
                f"the {self._field} of {self._name} is not a local file, and nothing is downloaded; "
                "set definition_uri to a copy of that file"
            )
        return str(_in_any_case(Path(self._template.label).parent / uri))

    def read_file(self, path: str, file_type: FileType) -> Document:
        """Read the file with the definition: the one at `path`, or else the one that the template names."""
        try:
            return read_document(path or self.definition_path(), file_type)
        except DocumentError:
            raise
        except FileError as error:
            raise self._error(f"the definition of {self._name} is missing: {error}") from None

    def definition(self, file: Document | None) -> Document:
        """Return the definition, which is in `file` unless it is embedded, with the substitutions applied."""
        document = file or self._embedded()
        substitutions = self._property("DefinitionSubstitutions")
        if not isinstance(substitutions, dict):
            return document
        try:
            return document.part((), self._resolver.substitute(document.value, substitutions))
        except TextLimitError as error:
            raise self._error(f"{self._name} is too large: {error}") from None

    def _embedded(self) -> Document:
        value = self._property(self._field)
        if isinstance(value, dict):
            return self._template.part((*self._location, self._field), value)
        if not (isinstance(value, str) and value.lstrip().startswith("{")):
            raise self._error(
                f"the {self._field} of {self._name} is missing, or not known until the template is deployed; "
                "run the file that has the definition instead"
            )
        return parse_json(value, f"{self._template.label}, {self._field} of {self._name}")

    def _property(self, name: str) -> Any:
        try:
            return self._resolver.resolve(self._properties.get(name))
        except TextLimitError as error:
            raise self._error(f"{self._name} is too large: {error}") from None

    def _error(self, message: str) -> DocumentError:
        return self._template.error((*self._location, self._field), message)
