"""A template gives the definition that CloudFormation would deploy with the defaults of its parameters."""

import json

import pytest

from engine.base.errors import FileError
from scenarios.workflow.protocol.inputs.loading import load_definition, load_input
from tests.scenarios.workflow.support import first, machine, run, save, state

TEMPLATE = """\
Parameters:
  Stage: {Type: String, Default: dev}
  Secret: {Type: String}
  Count: {Type: Number, Default: 3}
  Suffix: {Type: String, Default: ""}
  Names: {Type: CommaDelimitedList, Default: "a, b"}
  Tier: {Type: "AWS::SSM::Parameter::Value<String>", Default: /app/tier}
  Account: {Type: String, Default: 012345678901}
Mappings:
  Stages: {dev: {Low: small, High: large}}
Conditions:
  IsProd: !Equals [!Ref Stage, prod]
  IsDev: !Not [!Condition IsProd]
  IsThree: !Equals [!Ref Count, 3]
  IsSecret: !Equals [!Ref Secret, x]
  DevAndThree: !And [!Condition IsDev, {Condition: IsThree}]
  ProdAndSecret: !And [!Condition IsProd, !Condition IsSecret]
  ProdOrThree: !Or [!Condition IsProd, !Condition IsThree]
  NotSecret: !Not [!Condition IsSecret]
Resources:
  M:
    Type: AWS::StepFunctions::StateMachine
    Properties:
      DefinitionSubstitutions: {N: 3, A: "x-${B}", B: y, Same: "${B}", Queue: !Sub "${Queue}-dead"}
      Definition:
        StartAt: A
        States:
          A: STATE
"""


def definition_with(folder, only_state):
    return load_definition(save(folder, "template.yaml", TEMPLATE.replace("STATE", only_state)))


@pytest.mark.parametrize(
    ("written", "value"),
    [
        ("!If [IsProd, 300, 1]", 1),
        ("!If [IsDev, 300, 1]", 300),
        ("!If [DevAndThree, a, b]", "a"),
        ("!If [ProdAndSecret, a, b]", "b"),
        ("!If [ProdOrThree, a, b]", "a"),
        ("{MaxPrice: '${N}', MinPrice: '${N}'}", {"MaxPrice": "3", "MinPrice": "3"}),
        ("{Seconds: !Ref Count}", {"Seconds": "3"}),
        ("'${A}'", "x-y"),
        ("'${Same}'", "y"),
        ("'${Queue}'", "${Queue}-dead"),
        ("!Ref Tier", "${Tier}"),
        ("!Sub 'orders${Suffix}'", "orders"),
        ("!Join ['-', !Ref Names]", "a-b"),
        ("!Select [1, !Ref Names]", "b"),
        ("!Select ['0', !Split ['-', x-y]]", "x"),
        ("!FindInMap [Stages, !Ref Stage, High]", "large"),
        ("!FindInMap [Stages, prod, High, {DefaultValue: none}]", "none"),
        (
            "!FindInMap [Stages, !Ref Secret, High, {DefaultValue: none}]",
            "${FindInMap.Stages.Secret.High.DefaultValue.none}",
        ),
        ("[!ImportValue one, !ImportValue two]", ["${ImportValue.one}", "${ImportValue.two}"]),
        ("!Ref Account", "012345678901"),
        (
            "{approved: yes, lamp: Off, word: 'no', letter: y}",
            {"approved": True, "lamp": False, "word": "no", "letter": "y"},
        ),
        ("[010, -0x1F, 1_000, 1:30, 1.5, 1e3, 1.0e+3, 0]", [8, -31, 1000, 90, 1.5, "1e3", 1000.0, 0]),
    ],
)
def test_a_value_is_the_one_that_would_be_deployed(tmp_path, written, value):
    definition = definition_with(tmp_path, f"{{Type: Pass, End: true, Result: {written}}}")
    assert json.dumps(definition.states["A"].source["Result"]) == json.dumps(value)
    assert not definition.warnings


@pytest.mark.parametrize("condition", ["IsSecret", "NotSecret"])
def test_a_condition_without_a_default_counts_as_true_with_a_warning(tmp_path, condition):
    definition = definition_with(tmp_path, f"{{Type: Wait, End: true, Seconds: !If [{condition}, 300, 1]}}")
    assert definition.states["A"].source["Seconds"] == 300
    assert f"the condition {condition} is not known" in definition.warnings[0].message


def test_a_missing_state_in_the_branch_that_would_be_deployed_is_an_error(tmp_path):
    with pytest.raises(FileError, match="Next names the state 'Missing'"):
        definition_with(tmp_path, "{Type: Pass, Next: !If [IsProd, B, Missing]}\n          B: {Type: Succeed}")


def test_a_setting_takes_a_number_from_a_substitution_but_not_from_literal_text(tmp_path):
    assert definition_with(tmp_path, "{Type: Wait, End: true, Seconds: '${N}'}").states["A"].source["Seconds"] == 3
    with pytest.raises(FileError, match="Seconds must be a whole number"):
        definition_with(tmp_path, "{Type: Wait, End: true, Seconds: '3'}")


@pytest.mark.parametrize("is_file", [False, True])
def test_substitutions_are_applied_before_the_definition_is_parsed(tmp_path, is_file):
    choice = state("Choice", Choices=[{"Variable": "$.n", "NumericEquals": 3, "Next": "Three"}], Default="Other")
    states = {"A": state("Pass", Result={"n": "N"}, Next="B"), "B": choice, "Three": state("Succeed")}
    text = json.dumps(machine(**states, Other=state("Fail"))).replace('"N"', "${N}")
    properties = {"DefinitionUri": save(tmp_path, "a.json", text)} if is_file else {"DefinitionString": text}
    resource = {
        "Type": "AWS::Serverless::StateMachine",
        "Properties": properties | {"DefinitionSubstitutions": {"N": 3}},
    }
    sim = run(definition=save(tmp_path, "stack.json", {"Resources": {"M": resource}}))
    assert first(sim)["states"] == ["A", "B", "Three"]


def test_only_a_cloudformation_template_is_read_as_yaml_1_1(tmp_path):
    definition = save(tmp_path, "a.yaml", "StartAt: A\nStates: {A: {Type: Pass, Result: no, End: true}}")
    assert load_definition(definition).states["A"].source["Result"] == "no"
    assert load_input(save(tmp_path, "input.yaml", "Resources: no")) == {"Resources": "no"}
