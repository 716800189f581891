"""OTLP over HTTP: export requests in protobuf or JSON, with or without gzip, and their responses."""

import gzip
import io
import json
import zlib
from base64 import urlsafe_b64encode
from contextlib import suppress
from http import HTTPStatus
from typing import Any

from aiohttp import web
from google.protobuf import json_format
from google.protobuf.message import DecodeError
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import (
    ExportTracePartialSuccess,
    ExportTraceServiceRequest,
    ExportTraceServiceResponse,
)

from app.base.config.watch_limits import MAX_MESSAGE_BYTES
from app.runs.real_programs.watch.otlp.repairs import repair_members, repair_strings

TRACES_PATH = "/v1/traces"
PROTOBUF = "application/x-protobuf"
JSON = "application/json"

_ID_FIELDS = frozenset(("traceId", "spanId", "parentSpanId", "trace_id", "span_id", "parent_span_id"))
_JSON_ERRORS = (ValueError, TypeError, OverflowError, RecursionError, json_format.ParseError)
_TOO_LARGE = f"it is larger than {MAX_MESSAGE_BYTES // 1_000_000} MB; lower OTEL_BSP_MAX_EXPORT_BATCH_SIZE"


class RequestError(Exception):
    """A request that is refused with `status`. `reason` never quotes the request, which may hold credentials."""

    def __init__(self, status: HTTPStatus, reason: str) -> None:
        super().__init__(reason)
        self.status = status
        self.reason = reason


async def read_request(request: web.BaseRequest) -> ExportTraceServiceRequest:
    """Return the decoded body of `request`. Raise RequestError."""
    if request.path != TRACES_PATH:
        raise RequestError(HTTPStatus.NOT_FOUND, f"only traces are accepted, and their path is {TRACES_PATH}")
    if request.method != "POST":
        raise RequestError(HTTPStatus.METHOD_NOT_ALLOWED, "its method must be POST")
    if request.content_type not in (PROTOBUF, JSON):
        raise RequestError(HTTPStatus.UNSUPPORTED_MEDIA_TYPE, f"its Content-Type must be {PROTOBUF} or {JSON}")
    encoding = request.headers.get("Content-Encoding", "").lower()
    if encoding not in ("", "identity", "gzip"):
        raise RequestError(HTTPStatus.UNSUPPORTED_MEDIA_TYPE, "its Content-Encoding must be gzip or absent")
    _check_size(request.content_length or 0)
    body = bytearray()
    async for chunk in request.content.iter_any():
        body += chunk
        _check_size(len(body))
    data = _decompress(bytes(body)) if encoding == "gzip" else bytes(body)
    return _parse_json(data) if request.content_type == JSON else _parse_protobuf(data)


def success_response(request: web.BaseRequest, rejected_spans: int = 0, reason: str = "") -> web.Response:
    """Return the response to a request that was accepted, except for `rejected_spans`."""
    rejection = ExportTracePartialSuccess(rejected_spans=rejected_spans, error_message=reason)
    response = ExportTraceServiceResponse(partial_success=rejection if rejected_spans else None)
    if request.content_type == JSON:
        return web.json_response(json_format.MessageToDict(response))
    return web.Response(body=response.SerializeToString(), content_type=PROTOBUF)


def error_response(request: web.BaseRequest, error: RequestError) -> web.Response:
    """Return a response whose body is a google.rpc.Status."""
    message = f"Swarmscope refused this request: {error.reason}"
    if request.content_type != PROTOBUF:
        return web.json_response({"message": message}, status=error.status)
    # Status is in another package. This type also has its message in field 2, so the bytes are the same.
    body = ExportTracePartialSuccess(error_message=message).SerializeToString()
    return web.Response(body=body, status=error.status, content_type=PROTOBUF)


def _check_size(size: int) -> None:
    if size > MAX_MESSAGE_BYTES:
        raise RequestError(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, _TOO_LARGE)


def _decompress(body: bytes) -> bytes:
    try:
        with gzip.GzipFile(fileobj=io.BytesIO(body)) as file:
            data = file.read(MAX_MESSAGE_BYTES + 1)
    except OSError, EOFError, zlib.error:
        raise RequestError(HTTPStatus.BAD_REQUEST, "its body is not valid gzip") from None
    _check_size(len(data))
    return data


def _parse_protobuf(data: bytes) -> ExportTraceServiceRequest:
    message = ExportTraceServiceRequest()
    with suppress(DecodeError):
        message.ParseFromString(data)
        return message
    repaired = bytearray(data)
    try:
        repair_strings(repaired, message.DESCRIPTOR, 0, len(repaired))
        message.ParseFromString(bytes(repaired))
    except DecodeError, RecursionError:
        raise RequestError(HTTPStatus.BAD_REQUEST, "its body is not an ExportTraceServiceRequest in protobuf") from None
    return message


def _parse_json(data: bytes) -> ExportTraceServiceRequest:
    with suppress(*_JSON_ERRORS):
        return _from_document(json.loads(data, object_hook=_convert_ids))
    try:  # repairs are slow, and most requests need none
        text = data.decode("utf-8-sig", errors="replace")
        return _from_document(json.loads(text, object_hook=lambda members: _convert_ids(repair_members(members))))
    except _JSON_ERRORS:
        raise RequestError(HTTPStatus.BAD_REQUEST, "its body is not an ExportTraceServiceRequest in JSON") from None


def _from_document(document: Any) -> ExportTraceServiceRequest:
    if not isinstance(document, dict):
        raise TypeError
    message = ExportTraceServiceRequest()
    json_format.ParseDict(document, message, ignore_unknown_fields=True)
    return message


def _convert_ids(fields: dict[str, Any]) -> dict[str, Any]:
    """Convert the ids among `fields` from hexadecimal, which OTLP uses, to URL-safe base64, which protobuf expects."""
    for name in _ID_FIELDS.intersection(fields):
        try:
            fields[name] = urlsafe_b64encode(bytes.fromhex(fields[name] or "")).decode()
        except ValueError, TypeError:
            raise RequestError(HTTPStatus.BAD_REQUEST, f"a {name} is not hexadecimal, as OTLP requires") from None
    return fields
