"""Finds the state machines in a CloudFormation, SAM or Serverless Framework template, and their definitions."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, NamedTuple

from engine.base.commands.selection import suggest
from engine.base.errors import FileError, abbreviate
from scenarios.inputs.text import FileType, user_path
from scenarios.workflow.protocol.asl.documents import parse_document, read_document_text
from scenarios.workflow.protocol.asl.errors import DocumentError
from scenarios.workflow.protocol.asl.json_reader import parse_json
from scenarios.workflow.protocol.asl.rewriting import with_typed_settings
from scenarios.workflow.protocol.asl.source import Document
from scenarios.workflow.protocol.asl.values import to_text
from scenarios.workflow.protocol.inputs.cloudformation import ResolutionError, Resolver, as_object

STATE_MACHINE_TYPES = ("AWS::Serverless::StateMachine", "AWS::StepFunctions::StateMachine")

_EMBEDDED_FIELDS = ("Definition", "DefinitionString", "definition")  # the last is the Serverless Framework's
_LOCATION_FIELDS = ("DefinitionUri", "DefinitionS3Location")
_OLDER_RECORDING = "FromOlderSwarmscopeRecording"  # a key of Metadata
_PLUGIN_SECTION = ("stepFunctions", "stateMachines")  # of the plugin serverless-step-functions
_SERVERLESS_ADVICE = (
    "variables of the Serverless Framework, such as ${file(…)}, are not resolved, "
    "so save the output of `serverless print` and use that file"
)


class DefinitionFile(NamedTuple):
    """The file that a template refers to. It can be parsed only after the substitutions."""

    path: str
    text: str


def is_template(document: Document) -> bool:
    """Return whether `document` is a template rather than a definition."""
    value = document.value
    return isinstance(value, dict) and "States" not in value and ("Resources" in value or _is_serverless(document))


def template_of(name: str, definition: Any, *, is_from_older_recording: bool) -> dict[str, Any]:
    """Return a template that has only the state machine `name`. Nothing in its `definition` is evaluated again."""
    resource = {"Type": STATE_MACHINE_TYPES[-1], "Properties": {"DefinitionString": to_text(definition)}}
    metadata = {"Metadata": {_OLDER_RECORDING: True}} if is_from_older_recording else {}
    return {**metadata, "Resources": {name: resource}}


def is_from_older_recording(template: Document) -> bool:
    """Return whether `template` holds a definition that an earlier release ran, and that this one would refuse."""
    return _OLDER_RECORDING in _object_at(template, ("Metadata",))


def _is_serverless(template: Document) -> bool:
    return "stepFunctions" in template.value or {"service", "provider"} <= template.value.keys()


def _object_at(template: Document, location: tuple[str, ...]) -> dict[str, Any]:
    """Return the object at `location`, or an empty one if there is none."""
    value = template.value
    for key in location:
        value = as_object(value).get(key)
    return as_object(value)


def _machine_locations(template: Document) -> dict[str, tuple[str, ...]]:
    """Return where the properties of each state machine are."""
    resources = ("resources", "Resources") if _is_serverless(template) else ("Resources",)
    locations: dict[str, tuple[str, ...]] = {
        name: (*_PLUGIN_SECTION, name) for name in _object_at(template, _PLUGIN_SECTION)
    }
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
        self.properties = _object_at(template, self._location)
        self.field = next((key for key in (*_EMBEDDED_FIELDS, *_LOCATION_FIELDS) if key in self.properties), "")
        """The property that has the definition, or its location."""
        if self._location[:-1] == _PLUGIN_SECTION and not _object_at(template, (*self._location, "definition")):
            raise self._error(f"{name} has no definition in this file; {_SERVERLESS_ADVICE}")
        if not self.field:
            raise self._error(f"{name} needs the property Definition, DefinitionString or DefinitionUri")

    @property
    def is_embedded(self) -> bool:
        """Whether the definition is in the template itself."""
        return self.field in _EMBEDDED_FIELDS

    def definition_path(self) -> str:
        """Return the path of the file that has the definition, unless that is embedded."""
        uri = self._property(self.field)
        if not isinstance(uri, str) or "://" in uri or "${" in uri or not uri:
            raise self._error(
                f"the {self.field} of {self._name} is not a local file, and nothing is downloaded; "
                "set definition_uri to a copy of that file"
            )
        return str(_in_any_case(Path(self._template.label).parent / uri))

    def read_file(self, path: str, file_type: FileType) -> DefinitionFile:
        """Read the file with the definition: the one at `path`, or else the one that the template names."""
        path = path or self.definition_path()
        try:
            return DefinitionFile(path, read_document_text(path, file_type))
        except FileError as error:
            raise self._error(f"the definition of {self._name} is missing: {error}") from None

    def definition(self, file: DefinitionFile | None) -> Document:
        """Return the definition, which is in `file` unless it is embedded, with the substitutions applied."""
        if file is not None:
            document = self._parse(file.text, file.path, parse_document)
        elif isinstance(value := self._property(self.field), dict):
            document = self._substitute_in_object(value)
        elif isinstance(value, str) and value.lstrip().startswith("{"):
            document = self._parse(value, f"{self._template.label}, {self.field} of {self._name}", parse_json)
        else:
            raise self._error(
                f"the {self.field} of {self._name} is missing, or not known until the template is deployed; "
                "run the file that has the definition instead"
            )
        for name in self._resolver.unknown_conditions:
            message = f"the condition {name} is not known, and counts as true; give each of its parameters a Default"
            document.warnings.append(self._template.problem(("Conditions", name), message))
        if is_from_older_recording(self._template):
            message = "this definition is no longer accepted; it runs as in the release that recorded it"
            document.warnings.append(self._template.problem((), message))
        return document

    def _parse(self, text: str, label: str, parse: Callable[[str, str], Document]) -> Document:
        """Apply the substitutions to `text`, and parse the result."""
        substituted = self._substitute(text)
        written = None
        with suppress(DocumentError):
            written = parse(text, label).value
        try:
            document = parse(substituted, label)
        except DocumentError as error:
            if written is None:
                raise
            raise self._substitution_error(error) from None
        return document.part((), with_typed_settings(document.value, written))

    def _substitute_in_object(self, value: dict[str, Any]) -> Document:
        """Apply the substitutions to the JSON text of `value`, and keep the positions of the template."""
        text = to_text(value)
        if (substituted := self._substitute(text)) != text:
            try:
                value = parse_json(substituted, self._name).value
            except DocumentError as error:
                raise self._substitution_error(error) from None
        typed = with_typed_settings(value, self.properties[self.field])
        return self._template.part((*self._location, self.field), typed)

    def _substitute(self, text: str) -> str:
        substitutions = as_object(self._property("DefinitionSubstitutions"))
        with self._locating_errors():
            return self._resolver.substitute(text, substitutions)

    def _property(self, name: str) -> Any:
        with self._locating_errors():
            return self._resolver.resolve(self.properties.get(name))

    @contextmanager
    def _locating_errors(self) -> Iterator[None]:
        try:
            yield
        except ResolutionError as error:
            raise self._error(f"{self._name} cannot be evaluated: {error}") from None

    def _substitution_error(self, error: DocumentError) -> DocumentError:
        return self._template.error(
            (*self._location, "DefinitionSubstitutions"),
            f"the substitutions of {self._name} break its definition ({error.problems[0].message}); "
            "they are inserted as text, so check their quotes, backslashes and line breaks",
        )

    def _error(self, message: str) -> DocumentError:
        return self._template.error((*self._location, self.field), message)
