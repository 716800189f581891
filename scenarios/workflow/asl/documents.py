"""Loads a JSON or YAML file."""

from __future__ import annotations

import re
from functools import lru_cache

from engine.base.errors import FileError
from scenarios.inputs.text import FileType, read_text
from scenarios.workflow.asl.json_reader import parse_json
from scenarios.workflow.asl.source import Document


def is_inline_object(text: str) -> bool:
    """Return whether a parameter that takes a file has a JSON object instead."""
    return re.match(r'\{\s*["}]', text) is not None


def read_document(path: str, file_type: FileType) -> Document:
    """Read the file at `path`. Without a known suffix, it is JSON if it starts with a bracket. Raises FileError."""
    text = read_text(path, file_type)
    if not text.strip():
        raise FileError(f"{path} is empty; {file_type.with_article} must contain JSON or YAML")
    return _parse(text, path)


@lru_cache(maxsize=16)
def _parse(text: str, path: str) -> Document:
    """Parse `text`. The result is cached, because a fault search or a sweep loads the same file for every run."""
    name = path.lower()
    if name.endswith(".json") or (not name.endswith((".yaml", ".yml")) and text.lstrip()[0] in "{["):
        return parse_json(text, path)
    from scenarios.workflow.asl.yaml_reader import parse_yaml

    return parse_yaml(text, path)
