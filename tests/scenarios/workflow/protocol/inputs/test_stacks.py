"""Definitions in CloudFormation and SAM templates."""

import json

import pytest

from engine.base.errors import FileError
from scenarios.workflow.protocol.inputs.loading import load_definition
from tests.scenarios.workflow.support import machine, save, state

SAM = """\
Parameters:
  Delay: {Type: Number, Default: 7}
Resources:
  Bucket: {Type: AWS::S3::Bucket, Properties: {BucketName: !If [Named, !ImportValue name, !Ref AWS::NoValue]}}
  Orders:
    Type: AWS::Serverless::StateMachine
    Properties:
      Name: !Join ['-', [shop, orders]]
      DefinitionSubstitutions: {Send: !Sub 'arn:${AWS::Partition}:states:::sqs:sendMessage'}
      Definition:
        StartAt: Pause
        States:
          Pause: {Type: Wait, Seconds: !Ref Delay, Next: Send}
          Send:
            Type: Task
            Resource: ${Send}
            Parameters: {Queue: !GetAtt Queue.Arn, Text: !Join [' ', [a, !Ref Other]], Gone: !Ref AWS::NoValue}
            End: true
"""


def template(**machines):
    kind = "AWS::StepFunctions::StateMachine"
    return {"Resources": {name: {"Type": kind, "Properties": properties} for name, properties in machines.items()}}


def states_of(*arguments):
    return json.loads(load_definition(*arguments).text)["States"]


def test_an_embedded_definition_has_its_functions_evaluated(tmp_path):
    states = states_of(save(tmp_path, "template.yaml", SAM))
    assert (states["Pause"]["Seconds"], states["Send"]["Resource"]) == (7, "arn:aws:states:::sqs:sendMessage")
    assert states["Send"]["Parameters"] == {"Queue": "${Queue.Arn}", "Text": "a ${Other}"}


def test_an_error_has_its_line_in_the_template(tmp_path):
    with pytest.raises(FileError, match=r"template\.yaml, line 13, column 52: Next names the state 'Sned'"):
        load_definition(save(tmp_path, "template.yaml", SAM.replace("Next: Send", "Next: Sned")))


TEXT = json.dumps(machine(A=state("Task", Resource="${Work}")))


@pytest.mark.parametrize(
    ("properties", "resource"),
    [
        ({"DefinitionString": TEXT}, "${Work}"),
        ({"DefinitionString": {"Fn::Sub": [TEXT, {"Work": "job"}]}}, "job"),
        ({"DefinitionString": {"Fn::Sub": TEXT.replace("${", "${!")}}, "${Work}"),
        ({"DefinitionString": {"Fn::Join": [{"Ref": "F"}, TEXT.split("${Work}")]}}, "${F}"),
        ({"DefinitionUri": "a.json", "DefinitionSubstitutions": {"Work": "job"}}, "job"),
        ({"DefinitionUri": "./A.JSON", "DefinitionSubstitutions": {"Work": {"Ref": "F"}}}, "${Work}"),
        ({"DefinitionS3Location": "a.json"}, "${Work}"),
    ],
)
def test_each_way_to_give_a_definition_works(tmp_path, properties, resource):
    save(tmp_path, "a.json", TEXT)
    assert states_of(save(tmp_path, "stack.json", template(M=properties)))["A"]["Resource"] == resource


def test_one_of_several_state_machines_must_be_chosen(tmp_path):
    path = save(tmp_path, "stack.json", template(One={"DefinitionString": TEXT}, Two={"DefinitionUri": "s3://b/k"}))
    with pytest.raises(FileError, match="has 2 state machines: One, Two; choose one, such as -p state_machine=One"):
        load_definition(path)
    with pytest.raises(FileError, match="no state machine 'one'; did you mean 'One'"):
        load_definition(path, "one")
    assert load_definition(path, "One").name == "One"
    assert list(states_of(path, "Two", save(tmp_path, "copy.json", TEXT))) == ["A"]


def doubling(depth):
    return {"Fn::Sub": ["${a}${a}", {"a": doubling(depth - 1)}]} if depth else "text"


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ({"Resources": {"B": {"Type": "AWS::S3::Bucket"}}}, "has no resource of the type"),
        ({"Resources": None}, "has no resource of the type"),
        (template(M=None), "M needs the property Definition"),
        (template(M={"DefinitionUri": {"Bucket": "b", "Key": "k"}}), "set definition_uri to a copy"),
        (template(M={"DefinitionUri": "gone.json"}), "the definition of M is missing"),
        (template(M={"Definition": {"Fn::Transform": {}}}), "not known until the template is deployed"),
        (template(M={"DefinitionString": "{"}), "DefinitionString of M, line 1, column 2: invalid JSON"),
        (template(M={"DefinitionString": doubling(28)}), "M cannot be evaluated: its functions produce too much"),
        (template(M={"DefinitionString": TEXT, "DefinitionSubstitutions": {"Work": "a${Work}"}}), "contains itself"),
        (template(M={"Definition": json.loads(TEXT), "DefinitionSubstitutions": {"Work": '"'}}), "check their quotes"),
        (template(M={"DefinitionString": TEXT, "DefinitionSubstitutions": {"Work": "\n"}}), "substitutions of M break"),
        (
            {"Conditions": {"C": {"Condition": "C"}}, **template(M={"Definition": {"Fn::If": ["C", {}, {}]}})},
            "the condition C depends on itself",
        ),
    ],
)
def test_a_template_that_cannot_run_is_refused_with_the_cause(tmp_path, content, message):
    with pytest.raises(FileError, match=message):
        load_definition(save(tmp_path, "stack.json", content))


SERVERLESS = """
service: orders
provider: {name: aws}
stepFunctions:
  stateMachines:
    order:
      definition: DEFINITION
"""


def test_a_file_of_the_serverless_framework_is_a_template(tmp_path):
    definition = "{StartAt: A, States: {A: {Type: Task, Resource: !GetAtt [charge, Arn], End: true}}}"
    loaded = load_definition(save(tmp_path, "serverless.yml", SERVERLESS.replace("DEFINITION", definition)))
    assert (loaded.name, loaded.states["A"].resource) == ("order", "${charge.Arn}")


@pytest.mark.parametrize("key", ["stepFunctions:", "stateMachines:", "order:", "definition:"])
def test_an_included_file_of_the_serverless_framework_gets_advice(tmp_path, key):
    text = SERVERLESS.partition(key)[0] + key + " ${file(order.yml)}"
    with pytest.raises(FileError, match=r"Serverless Framework.*serverless print"):
        load_definition(save(tmp_path, "serverless.yml", text))
