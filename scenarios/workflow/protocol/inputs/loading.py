"""Loads the definition and the input of a run."""

import re
from contextlib import suppress
from functools import cache, lru_cache
from pathlib import Path
from typing import Any

from engine.base.commands.selection import suggest
from engine.base.errors import FileError
from scenarios.inputs.text import MEGABYTE, FileType, user_path
from scenarios.workflow.protocol.asl.compiler import Definition, definition_from_text
from scenarios.workflow.protocol.asl.documents import (
    is_inline_object,
    parse_document,
    read_document,
    read_document_text,
)
from scenarios.workflow.protocol.asl.errors import DocumentError, StatesError, Unsupported
from scenarios.workflow.protocol.asl.json_reader import parse_json
from scenarios.workflow.protocol.asl.source import Document
from scenarios.workflow.protocol.asl.values import check_payload
from scenarios.workflow.protocol.inputs import stacks

BUILT_IN = ("order", "order-v2", "map-reduce", "approval", "incident")
INLINE_NAME = "workflow"  # of a definition that is not in a file
GENERATED = "generated"
DEFINITION_FILE = FileType("definition", MEGABYTE)
INPUT_FILE = FileType("workflow input", MEGABYTE)

_FILE_NAME_LENGTH = 60  # a recording restores an input file under the last characters of its name
_INLINE_JSON = re.compile(r"""[{\["'].*|true|false|null|-?[0-9][0-9.eE+-]*""", re.DOTALL)


def load_definition(source: str, state_machine: str = "", definition_uri: str = "") -> Definition:
    """Return a built-in definition, or the one in a file or in a JSON text. Raises FileError.

    If the file is a template, `state_machine` selects one of several, and `definition_uri` replaces the file that the
    template refers to.
    """
    if source in BUILT_IN:
        return _built_in(source)
    document = read_definition(source)
    if not stacks.is_template(document):
        if state_machine or definition_uri:
            name = "state_machine" if state_machine else "definition_uri"
            raise FileError(f"{name} applies to a CloudFormation template, and {document.label} is a definition")
        return _supported(_compile(document, definition_name(source)))
    name = stacks.choose_machine(document, state_machine)
    resource = stacks.StateMachineResource(document, name)
    file = None if resource.is_embedded else resource.read_file(definition_uri, DEFINITION_FILE)
    definition = _compile_resource(document, name, file)
    return definition if stacks.is_from_older_recording(document) else _supported(definition)


def _supported(definition: Definition) -> Definition:
    """Return `definition`. Raises DocumentError if it has something `Unsupported`."""
    if problems := [problem for problem in definition.warnings if isinstance(problem, Unsupported)]:
        raise DocumentError(problems)
    return definition


def definition_name(source: str) -> str:
    """Return the name of the state machine in a file or a JSON text that is not a template."""
    return INLINE_NAME if is_inline_object(source) else machine_name(source)


def read_definition(source: str) -> Document:
    """Return the definition or the template in a file or in a JSON text. Raises FileError."""
    if is_inline_object(source):
        return parse_json(source, "definition")
    if re.fullmatch(r"[\w-]{0,40}", source) and not user_path(source).is_file():
        hint = suggest(source.lower(), BUILT_IN) or f"; name a file, or one of {', '.join(BUILT_IN)}"
        raise FileError(f"there is no definition {source!r}{hint}")
    return parse_document(read_document_text(source, DEFINITION_FILE), source, detects_cloudformation=True)


def referenced_file(source: str, state_machine: str) -> str:
    """Return the file that has the definition if `source` is a template that refers to one, or an empty string."""
    with suppress(FileError):  # loading the definition reports it
        if source not in BUILT_IN and stacks.is_template(template := read_definition(source)):
            resource = stacks.StateMachineResource(template, stacks.choose_machine(template, state_machine))
            return "" if resource.is_embedded else resource.definition_path()
    return ""


@lru_cache(maxsize=16)
def _compile(document: Document, name: str) -> Definition:
    return Definition(document, name)


@lru_cache(maxsize=16)
def _compile_resource(template: Document, name: str, file: stacks.DefinitionFile | None) -> Definition:
    return Definition(stacks.StateMachineResource(template, name).definition(file), name)


@cache
def _built_in(name: str) -> Definition:
    file = Path(__file__).with_name("definitions") / f"{name}.asl.json"
    return definition_from_text(file.read_text(encoding="utf-8"), name)


def machine_name(path: str) -> str:
    """Return the name of the state machine in the file `path`. It is the same for the file's copy in a recording."""
    name = re.sub(r"[^\w.-]", "_", Path(path).name)[-_FILE_NAME_LENGTH:].lstrip(".")
    return re.sub(r"(\.asl)?(\.json|\.ya?ml)?$", "", name, count=1, flags=re.IGNORECASE) or INLINE_NAME


def is_inline(input: str) -> bool:
    """Return whether the parameter `input` is JSON rather than a path."""
    return not input or _INLINE_JSON.fullmatch(input) is not None


def load_input(input: str) -> Any:
    """Return the input of the executions. Raises FileError."""
    document = parse_json(input or "{}", "input") if is_inline(input) else read_document(input, INPUT_FILE)
    try:
        check_payload(document.value)
    except StatesError as error:
        raise FileError(f"{document.label} is too large for the input of an execution: {error.cause}") from None
    return document.value
