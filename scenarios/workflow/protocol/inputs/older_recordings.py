"""Opens the recordings of a definition that a release before 2.0.0 ran, and that this one refuses.

Those releases accepted what `Unsupported` describes, and misread templates in ways that could hide an error.
"""

import json
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from engine.base.errors import FileError
from scenarios.workflow.protocol.asl.documents import is_inline_object, read_document
from scenarios.workflow.protocol.asl.errors import DocumentError
from scenarios.workflow.protocol.asl.json_reader import parse_json
from scenarios.workflow.protocol.asl.rewriting import with_typed_settings
from scenarios.workflow.protocol.asl.source import Document
from scenarios.workflow.protocol.asl.values import PLACEHOLDER, as_text, is_placeholder
from scenarios.workflow.protocol.inputs import stacks
from scenarios.workflow.protocol.inputs.cloudformation import ResolutionError, Resolver, as_object, is_function
from scenarios.workflow.protocol.inputs.loading import DEFINITION_FILE, definition_name, load_definition

_EVALUATED_FUNCTIONS = ("Ref", "Fn::GetAtt", "Fn::Sub", "Fn::Join", "Fn::If", "Fn::ToJsonString")


def with_accepted_definition(params: Mapping[str, str]) -> Mapping[str, str]:
    """Return the parameters of a recording. A definition that is now refused becomes the one that was run."""
    if "definition" not in params:
        return params
    source, machine, uri = (params.get(name, "") for name in ("definition", "state_machine", "definition_uri"))
    with suppress(FileError, ResolutionError):  # The replay reports it.
        try:
            load_definition(source, machine, uri)
        except DocumentError:
            document = parse_json(source, "definition") if is_inline_object(source) else _read(source)
            name, definition = definition_name(source), document.value
            if stacks.is_template(document):
                name = stacks.choose_machine(document, machine)
                definition = _read_template(document, name, uri)
            template = json.dumps(stacks.template_of(name, definition, is_from_older_recording=True))
            load_definition(template)  # If no release accepted it, the error should name the original.
            return {**params, "definition": template, "definition_uri": ""}
    return params


def _read(path: str) -> Document:
    return read_document(path, DEFINITION_FILE)


def _read_template(template: Document, name: str, uri: str) -> Any:
    """Return the definition of `name`, with every condition true, and with substitutions applied after parsing."""
    defaults = {
        key: {"Default": parameter["Default"]}
        for key, parameter in as_object(template.value.get("Parameters")).items()
        if as_object(parameter).get("Default", "") != ""
    }
    resolver = Resolver({"Parameters": defaults})
    resource = stacks.StateMachineResource(template, name)
    if resource.is_embedded:
        definition = resolver.resolve(_without_lookups(resource.properties[resource.field]))
    else:
        definition = _read(uri or resource.definition_path()).value
    if isinstance(definition, str):
        definition = parse_json(definition, template.label).value
    substitutions = resolver.resolve(_without_lookups(resource.properties.get("DefinitionSubstitutions")))
    known = {key: as_text(value) for key, value in as_object(substitutions).items() if not is_placeholder(value)}
    return with_typed_settings(_substitute(definition, known), None)


def _without_lookups(value: Any) -> Any:
    """Replace the functions that were not evaluated, such as Fn::Select, by their placeholders."""
    if isinstance(value, list):
        return [_without_lookups(item) for item in value]
    if not isinstance(value, dict):
        return value
    if is_function(value) and (name := next(iter(value))) not in _EVALUATED_FUNCTIONS:
        return f"${{{name.removeprefix('Fn::')}}}"
    return {key: _without_lookups(member) for key, member in value.items()}


def _substitute(value: Any, substitutions: Mapping[str, str]) -> Any:
    if isinstance(value, str):
        return PLACEHOLDER.sub(lambda match: substitutions.get(match[0][2:-1], match[0]), value)
    if isinstance(value, list):
        return [_substitute(item, substitutions) for item in value]
    if not isinstance(value, dict):
        return value
    return {_substitute(key, substitutions): _substitute(member, substitutions) for key, member in value.items()}
