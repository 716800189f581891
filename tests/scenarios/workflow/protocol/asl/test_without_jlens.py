"""Workflows on a platform that has no wheel of jlens."""

import json
import subprocess
import sys

import pytest

from tests.scenarios.workflow.support import machine, state
from tests.support.paths import ROOT

pytestmark = pytest.mark.integration

WITHOUT_JLENS = "import sys; sys.modules['jlens'] = None; import swarmscope; sys.exit(swarmscope.main())"


def run_without_jlens(command, write, **fields):
    file = write("flow.json", json.dumps(machine(A=state("Pass", **fields))))
    return subprocess.run(
        [sys.executable, "-c", WITHOUT_JLENS, command, file], cwd=ROOT, capture_output=True, encoding="utf-8"
    )


@pytest.mark.parametrize("command", ["run", "check"])
def test_paths_and_filters_do_not_need_it(command, write):
    result = run_without_jlens(command, write, Parameters={"ids.$": "$.rows[?(@.tag == 'match(')].id"})
    assert result.returncode == 0 and "jlens" not in result.stdout + result.stderr, result


@pytest.mark.parametrize(
    ("fields", "feature"),
    [
        ({"QueryLanguage": "JSONata", "Output": "{% 1 + 1 %}"}, "JSONata"),
        ({"InputPath": "$.rows[?(@.tag =~ /x+/)]"}, "a regular expression in a filter"),
    ],
)
def test_what_needs_it_says_how_to_install_it(fields, feature, write):
    result = run_without_jlens("run", write, **fields)
    assert result.returncode == 2 and "Traceback" not in result.stderr
    assert f"{feature} needs the package jlens; install it with: " in result.stderr
