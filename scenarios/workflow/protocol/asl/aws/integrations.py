"""The results of AWS's service integrations: their shapes, and examples of the common ones.

An optimized integration returns the result of an API action, with the differences that are listed here.
"""

import re
from functools import lru_cache
from typing import Any

from scenarios.workflow.protocol.asl.aws.shapes import ANY, ARRAY, Shape, api_result
from scenarios.workflow.protocol.asl.resources import APPROVE

ARN_PREFIX = "arn:aws:states:us-east-1:123456789012"
LAMBDA_INVOKE = "lambda:invoke"

_ID = "00000000-0000-4000-8000-000000000000"
_MILLIS = 1_735_689_600_000
_ETAG = '"99914b932bd37a50b983c5e7c90ae93b"'
_SDK = {
    "SdkHttpMetadata": {
        "AllHttpHeaders": {"Content-Type": ["application/json"]},
        "HttpHeaders": {"Content-Type": "application/json"},
        "HttpStatusCode": 200,
    },
    "SdkResponseMetadata": {"RequestId": _ID},
}
_STARTED = {"ExecutionArn": f"{ARN_PREFIX}:execution:child:{_ID}", "StartDate": _MILLIS}
_FINISHED = {
    **_STARTED,
    "InputDetails": {"Included": True},
    "Name": _ID,
    "OutputDetails": {"Included": True},
    "StateMachineArn": f"{ARN_PREFIX}:stateMachine:child",
    "Status": "SUCCEEDED",
    "StopDate": _MILLIS,
}
_HTTP = {"Headers": {}, "ResponseBody": {}, "StatusCode": 200, "StatusText": "OK"}

# They follow executions that were recorded on AWS, and for the HTTP integrations AWS's guide.
_EXAMPLES: dict[str, Any] = {
    LAMBDA_INVOKE: {"ExecutedVersion": "$LATEST", "Payload": {}, **_SDK, "StatusCode": 200},
    "states:startExecution": {**_STARTED, **_SDK},
    "states:startExecution.sync": {**_FINISHED, "Input": "{}", "Output": "{}"},
    "states:startExecution.sync:2": {**_FINISHED, "Input": {}, "Output": {}},
    "sqs:sendMessage": {"MD5OfMessageBody": _ETAG.strip('"'), "MessageId": _ID, **_SDK},
    "sns:publish": {"MessageId": _ID, **_SDK},
    "events:putEvents": {"Entries": [{"EventId": _ID}], "FailedEntryCount": 0},
    "dynamodb:getItem": {"Item": {}, **_SDK},
    "dynamodb:putItem": _SDK,
    "dynamodb:updateItem": _SDK,
    "dynamodb:deleteItem": _SDK,
    "apigateway:invoke": _HTTP,
    "http:invoke": _HTTP,
    "aws-sdk:lambda:invoke": {"ExecutedVersion": "$LATEST", "Payload": "{}", "StatusCode": 200},
    "aws-sdk:dynamodb:getItem": {"Item": {}},
    "aws-sdk:dynamodb:query": {"Count": 2, "Items": [{}, {}], "ScannedCount": 2},
    "aws-sdk:dynamodb:scan": {"Count": 2, "Items": [{}, {}], "ScannedCount": 2},
    "aws-sdk:s3:getObject": {"Body": "{}", "ContentLength": 2, "ETag": _ETAG, "Metadata": {}},
    "aws-sdk:s3:putObject": {"ETag": _ETAG, "ServerSideEncryption": "AES256"},
    # As an ItemReader, which gives the Map the objects of the listing.
    "s3:listObjectsV2": [{"Etag": _ETAG, "Key": "object", "Size": 2, "StorageClass": "STANDARD"}] * 2,
    APPROVE: {"Approved": True, "Yes": 3, "No": 0},
}

# The services whose optimized integrations return the result of the API, each with the name of its model.
_OPTIMIZED_SERVICES = {
    **{name: name for name in ("athena", "batch", "codebuild", "databrew", "dynamodb", "ecs", "glue", "lambda")},
    **{name: name for name in ("sagemaker", "sns", "sqs")},
    "emr-serverless": "emrserverless",
    "events": "eventbridge",
    "states": "sfn",
}
# A job that the Task waits for returns its description: the result of this action, or the job in this field of it.
_JOB_DESCRIPTIONS = {
    "athena:startQueryExecution.sync": ("getQueryExecution", ""),
    "batch:submitJob.sync": ("describeJobs", "Jobs"),
    "codebuild:startBuild.sync": ("startBuild", ""),
    "ecs:runTask.sync": ("describeTasks", "Tasks"),
    "emr-serverless:startApplication.sync": ("getApplication", "Application"),
    "emr-serverless:startJobRun.sync": ("getJobRun", "JobRun"),
    "glue:startJobRun.sync": ("getJobRun", "JobRun"),
    "sagemaker:createProcessingJob.sync": ("describeProcessingJob", ""),
    "sagemaker:createTrainingJob.sync": ("describeTrainingJob", ""),
    "sagemaker:createTransformJob.sync": ("describeTransformJob", ""),
    "states:startExecution.sync": ("describeExecution", ""),
    "states:startExecution.sync:2": ("describeExecution", ""),
}
_SDK_FIELDS = {
    "SdkHttpMetadata": {"fields": {"AllHttpHeaders": "any", "HttpHeaders": "any", "HttpStatusCode": "number"}},
    "SdkResponseMetadata": {"values": "string"},
}
_CHANGED_FIELDS = {
    LAMBDA_INVOKE: {"Payload": "any"},
    **{f"emr-serverless:{verb}Application": {"ApplicationId": "string"} for verb in ("start", "stop", "delete")},
    "glue:startJobRun": {"JobName": "string"},
    "states:startExecution.sync:2": {"Input": "any", "Output": "any"},
}
_HTTP_SHAPE = Shape(
    {"fields": {"Headers": "any", "ResponseBody": "any", "StatusCode": "number", "StatusText": "string"}}
)
_OWN_SHAPES = {
    "apigateway:invoke": _HTTP_SHAPE,
    "http:invoke": _HTTP_SHAPE,
    "bedrock:invokeModel": Shape({"fields": {"Body": "any", "ContentType": "string", **_SDK_FIELDS}}),
    APPROVE: Shape({"fields": {"Approved": "boolean", "Yes": "number", "No": "number"}}),
    # As an ItemReader, both can give the contents of the user's files.
    "s3:getObject": ANY,
    "s3:listObjectsV2": ANY,
}
_INTEGRATION = re.compile(r"arn:.*?:states:::(.+)", re.DOTALL)


def integration_of(resource: str) -> str:
    """Return the service and the action in a Resource, such as `lambda:invoke`; otherwise the Resource itself."""
    match = _INTEGRATION.fullmatch(resource)
    return match[1] if match else resource


def example_of(resource: str) -> Any:
    """Return the part of a generated result that does not depend on what the definition reads."""
    return _EXAMPLES.get(integration_of(resource), {})


@lru_cache(maxsize=256)
def shape_of(resource: str) -> Shape | None:
    """Return the shape of the result of a Resource, or None for an AWS action whose result is unknown.

    A plain function, an activity and a callback can return anything.
    """
    integration = integration_of(resource)
    if integration in _OWN_SHAPES:
        return _OWN_SHAPES[integration]
    if integration == resource or integration.endswith(".waitForTaskToken"):
        return ANY
    service, _, action = integration.removeprefix("aws-sdk:").partition(":")
    if integration.startswith("aws-sdk:"):
        return api_result(service, action, is_sdk=True)
    if service not in _OPTIMIZED_SERVICES:
        return None
    action, field = _JOB_DESCRIPTIONS.get(integration, (action, ""))
    shape = api_result(_OPTIMIZED_SERVICES[service], action, is_sdk=False)
    if shape and (part := shape.member(field)):
        shape = part.item() if part.type == ARRAY else part
    return shape and shape.with_fields({**_SDK_FIELDS, **_CHANGED_FIELDS.get(integration, {})})


def default_result(resource: str) -> Any:
    """Return the result of a task that is neither mocked nor generated: `{}`, which `lambda:invoke` wraps."""
    return example_of(resource) if integration_of(resource) == LAMBDA_INVOKE else {}
