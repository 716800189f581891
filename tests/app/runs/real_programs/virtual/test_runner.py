"""`ProgramRunner` returns a node to an earlier state by replaying its input in a new process."""

import sys

import pytest

from app.runs.real_programs.virtual.program import recognize_program
from app.runs.real_programs.virtual.runner import ProgramRunner
from scenarios.real_programs.node.virtual_time.programs import Programs, Stimulus

pytestmark = [pytest.mark.integration, pytest.mark.posix]

GREETER = """
import sys
for line in sys.stdin:
    print(open(sys.argv[1]).read(), line.strip(), flush=True)
"""


@pytest.fixture
def branch_with_greeting(write):
    """Run a node through two lines. Return a function that changes its greeting and branches after the first."""
    greeting = write("greeting.txt", "hello")
    with ProgramRunner(recognize_program([sys.executable, write("greeter.py", GREETER), greeting])) as runner:
        programs = Programs(runner)
        started = programs.step("n1", "n1", Stimulus(0, 0, 0, seed=1))
        first = programs.step("n1", started.state, Stimulus(0, 0, 0, line="ada"))
        programs.step("n1", first.state, Stimulus(0, 0, 0, line="bob"))

        def branch(text):
            write("greeting.txt", text)
            return programs.step("n1", first.state, Stimulus(0, 0, 0, line="eve")).reaction

        yield branch


def test_a_node_that_repeats_its_output_continues_on_the_branch(branch_with_greeting):
    reaction = branch_with_greeting("hello")
    assert (reaction.lines, reaction.problem) == (("hello eve",), "")


def test_a_node_that_behaves_differently_in_the_replay_is_reported(branch_with_greeting):
    reaction = branch_with_greeting("goodbye")
    assert not reaction.lines
    assert "hello ada" in reaction.problem and "goodbye ada" in reaction.problem
