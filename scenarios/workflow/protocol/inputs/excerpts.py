"""Excerpts of the definition, the input and the mock file: the parts that a run uses, and a recording stores."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from scenarios.workflow.protocol.asl.documents import is_inline_object
from scenarios.workflow.protocol.asl.rewriting import without_comments
from scenarios.workflow.protocol.inputs import stacks
from scenarios.workflow.protocol.inputs.loading import BUILT_IN, DEFINITION_FILE, INPUT_FILE, read_definition
from scenarios.workflow.protocol.inputs.mocks import MOCK_FILE, mocks_excerpt

if TYPE_CHECKING:
    from scenarios.workflow.protocol.params import WorkflowParams


def excerpts_of(params: WorkflowParams) -> dict[str, str]:
    """Return the excerpt of each input, by parameter. Raises ParameterError or FileError."""
    data = params.load().data
    excerpts: dict[str, str] = {}
    if params.definition not in BUILT_IN:
        value = without_comments(json.loads(data.definition.text))
        if stacks.is_template(document := read_definition(params.definition)):
            is_older = stacks.is_from_older_recording(document)
            value = stacks.template_of(data.definition.name, value, is_from_older_recording=is_older)
        if len(text := _as_json(value)) <= DEFINITION_FILE.max_bytes or is_inline_object(params.definition):
            excerpts |= {"definition": text, "definition_uri": ""}
    if "input" in params.file_parameters() and len(text := _as_json(data.given_input)) <= INPUT_FILE.max_bytes:
        excerpts["input"] = text
    if params.mocks:
        text = _as_json(mocks_excerpt(params.mocks, data.definition.name, params.test_case))
        if len(text) <= MOCK_FILE.max_bytes:
            excerpts["mocks"] = text
    return excerpts


def _as_json(value: Any) -> str:
    """Return `value` in ASCII, so that it also reads the same from a file with the suffix of YAML."""
    return json.dumps(value, separators=(",", ": "))
