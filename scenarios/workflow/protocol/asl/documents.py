"""Loads a JSON or YAML file."""

import re
from functools import lru_cache

from engine.base.errors import FileError
from scenarios.inputs.text import FileType, read_text
from scenarios.workflow.protocol.asl.json_reader import parse_json
from scenarios.workflow.protocol.asl.source import Document


def is_inline_object(text: str) -> bool:
    """Return whether a parameter that takes a file has a JSON object instead."""
    return re.match(r'\{\s*["}]', text) is not None


def read_document(path: str, file_type: FileType) -> Document:
    """Read the file at `path`. Raises FileError."""
    return parse_document(read_document_text(path, file_type), path)


def read_document_text(path: str, file_type: FileType) -> str:
    """Return the text of the file at `path`. Raises FileError, also if it is empty."""
    text = read_text(path, file_type)
    if not text.strip():
        raise FileError(f"{path} is empty; {file_type.with_article} must contain JSON or YAML")
    return text


@lru_cache(maxsize=16)
def parse_document(text: str, path: str, *, detects_cloudformation: bool = False) -> Document:
    """Parse the `text` of the file `path`. Without a known suffix, it is JSON if it starts with a bracket.

    The result is cached, because a fault search or a sweep loads the same file for every run. Raises DocumentError.
    """
    name = path.lower()
    if name.endswith(".json") or (not name.endswith((".yaml", ".yml")) and text.lstrip().startswith(("{", "["))):
        return parse_json(text, path)
    from scenarios.workflow.protocol.asl.yaml_reader import parse_yaml

    return parse_yaml(text, path, detects_cloudformation=detects_cloudformation)
