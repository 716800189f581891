"""`swarmscope check` on definitions: formats, error positions and limits."""

import json

import pytest

from app.entry.commandline.cli import main
from scenarios.workflow.protocol.inputs.loading import load_definition
from tests.scenarios.workflow.support import machine, save, state
from tests.support.cli import command_error, command_output

YAML = """\
StartAt: A
States:
  A: &wait
    Type: Wait
    Timestamp: 2025-01-01T00:00:05Z
    Next: no
  no:
    <<: *wait
    Next: B
  B:
    Type: Task
    Resource: !GetAtt Function.Arn
    End: true
"""


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_yaml_keeps_timestamps_and_words_as_text(tmp_path, capsys, encoding):
    path = tmp_path / "a.asl.yaml"
    path.write_bytes(YAML.replace("\n", "\r\n").encode(encoding))
    assert "valid definition with 3 states" in command_output(capsys, "check", str(path))
    assert load_definition(str(path)).states["B"].resource == "${Function.Arn}"


@pytest.mark.parametrize(
    ("name", "text", "message"),
    [
        ("a.json", '{\n "StartAt": "A",\n}', "line 3, column 1: invalid JSON: expected a field name"),
        ("a.json", "[]", "line 1, column 1: a definition must be an object"),
        ("a.json", " ", "is empty"),
        ("a.json", '{"a": 1e999}', "column 7: invalid JSON: the number 1e999 is too large"),
        ("a.json", "[" * 5000, "the limit is 100 levels"),
        ("a.json", " " * 1_000_001, "the limit for a definition is 1 MB"),
        ("a.yaml", YAML.replace("Next: B", "Next: C"), "line 9, column 5: Next names the state 'C'"),
        ("a.yaml", YAML.replace("  B:", "\tB:"), "line 10, column 1: invalid YAML"),
        ("a.yaml", YAML.replace("!GetAtt", "!Join"), "the YAML tag !Join is not supported"),
        ("a.yaml", "a: &a [*a]", "the alias *a must follow"),
        (
            "a.yaml",
            "k0: &k0 x\n" + "".join(f"k{n + 1}: &k{n + 1} [*k{n}, *k{n}]\n" for n in range(40)),
            "aliases are too large",
        ),
    ],
    ids=lambda value: value[:20],
)
def test_an_unreadable_file_is_refused(tmp_path, capsys, name, text, message):
    assert message in command_error(capsys, "check", save(tmp_path, name, text))


@pytest.mark.parametrize(
    ("definition", "message"),
    [
        (machine(A={"Type": "Loop"}), "line 5, column 4: the Type 'Loop' is not supported"),
        (machine(A={"Type": "Pass"}), "line 4, column 3: a Pass state needs the field Next or End"),
        (
            machine(A=state("Pass", Output=1)),
            "line 6, column 4: the field 'Output' is not supported in a Pass state that uses JSONPath",
        ),
        (
            machine(A=state("Pass", Parameters={"a.$": "States.Sort($)"})),
            "the intrinsic function States.Sort is not supported",
        ),
        (machine(A=state("Pass", Parameters={"a.$": "States.UUID(1)"})), "States.UUID takes 0 arguments, not 1"),
        (machine(A=state("Pass", InputPath="$.a.max()")), "the path function max() is not supported"),
        (machine(A=state("Pass", ResultPath="$.a[*]")), "ResultPath must name one place"),
        (machine(A=state("Wait", Seconds=-1)), "Seconds must be a whole number from 0"),
        (machine(A=state("Task", Retry=[{"ErrorEquals": ["States.ALL", "X"]}])), "must be the only name"),
        (machine(A=state("Pass"), B=state("Pass")), "line 8, column 3: the state 'B' is unreachable"),
        (machine(A=state("Pass", Next="A")), "line 3, column 2: there is no terminal state"),
        (machine(A=state("Map", Iterator=machine(A=state("Pass")))), "the state name 'A' is also used on line 4"),
    ],
)
def test_an_invalid_definition_is_refused_at_its_line(tmp_path, capsys, definition, message):
    assert message in command_error(capsys, "check", save(tmp_path, "a.asl.json", definition))


@pytest.mark.integration
def test_too_many_states_are_refused(tmp_path, capsys):
    states = {f"S{number}": state("Succeed") for number in range(2001)}
    assert "the limit is 2,000 states" in command_error(capsys, "check", save(tmp_path, "a.json", machine(**states)))


def test_json_output_lists_every_error(tmp_path, capsys):
    path = save(tmp_path, "a.json", machine(A=state("Wait", Seconds="x", Next="B")))
    report = json.loads(command_output(capsys, "check", path, "--json", status=2))
    assert (report["valid"], [error["line"] for error in report["errors"]]) == (False, [6, 7])


def test_a_placeholder_in_place_of_a_number_gives_a_warning(tmp_path, capsys):
    text = '{"StartAt": "A", "States": {"A": {"Type": "Wait", "Seconds": ${Delay}, "End": true}}}'
    assert main(["check", save(tmp_path, "a.json", text)]) == 0
    assert "Seconds is the placeholder ${Delay}, which counts as 1" in capsys.readouterr().err


RESULT = {"a": "{% $states.result %}"}
ERROR_OUTPUT = {"a": "{% $states.errorOutput.Cause %}"}


def jsonata_file(folder, first_state):
    return save(folder, "a.json", machine({"QueryLanguage": "JSONata"}, A=first_state, B=state("Succeed")))


def catching(**fields):
    return state("Task", Catch=[{"ErrorEquals": ["E"], "Next": "B", **fields}])


@pytest.mark.integration
@pytest.mark.parametrize(
    ("first_state", "message"),
    [
        (state("Task", Arguments=RESULT, Next="B"), "$states.result exists only in the Output and Assign of a Task"),
        (state("Pass", Output=RESULT, Next="B"), "$states.result exists only"),
        (state("Wait", Seconds=RESULT["a"], Next="B"), "$states.result exists only"),
        (catching(Output=RESULT), "$states.result exists only"),
        (state("Task", Assign=ERROR_OUTPUT, Next="B"), "errorOutput exists only in the Output and Assign of a Catch"),
        (state("Pass", Output="{% $states.inptu %}", Next="B"), "$states has no field 'inptu'; use $states.input or"),
    ],
)
def test_a_member_of_states_is_refused_where_it_does_not_exist(tmp_path, capsys, first_state, message):
    assert message in command_error(capsys, "check", jsonata_file(tmp_path, first_state))


@pytest.mark.integration
@pytest.mark.parametrize(
    "first_state",
    [
        state("Task", Output=RESULT, Assign=RESULT, Next="B"),
        state("Parallel", Branches=[machine(C=state("Pass"))], Output=RESULT, Next="B"),
        state("Map", ItemProcessor=machine(C=state("Pass")), Assign=RESULT, Next="B"),
        catching(Output=ERROR_OUTPUT, Assign=ERROR_OUTPUT),
        state("Pass", Output="{% '$states.result' & $states.input.result /* $states.result */ %}", Next="B"),
    ],
)
def test_a_member_of_states_is_accepted_where_it_exists(tmp_path, capsys, first_state):
    assert "valid definition" in command_output(capsys, "check", jsonata_file(tmp_path, first_state))
