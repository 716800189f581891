"""Tests of reading the source of an author's module."""

import ast
import gc
from types import ModuleType

import pytest

from engine.declarations.authoring import SOURCE
from engine.declarations.authoring.source import syntax_nodes


@pytest.mark.integration(everywhere=True)
def test_a_collection_that_parses_code_does_not_disturb_reading_a_module():
    module = ModuleType("own")
    setattr(module, SOURCE, "def own():\n    return 1\n" * 200)

    def parse_as_a_traceback_does(phase, info):
        ast.parse("raise error")

    thresholds = gc.get_threshold()
    gc.callbacks.append(parse_as_a_traceback_does)
    gc.set_threshold(50)
    try:
        nodes = syntax_nodes(module)
    finally:
        gc.set_threshold(*thresholds)
        gc.callbacks.remove(parse_as_a_traceback_does)
    assert sum(isinstance(node, ast.FunctionDef) for node in nodes) == 200
