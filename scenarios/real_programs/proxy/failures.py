"""The error with which the proxy answers in place of a failed message."""

import json
from http import HTTPStatus
from typing import Any

from msgspec import Struct

INTERNAL_ERROR = -32603  # JSON-RPC 2.0, section 5.1
INJECTED_ERROR = "Swarmscope injected this failure"


class Failure(Struct, frozen=True, omit_defaults=True):
    """The options of `fault fail`."""

    code: int = INTERNAL_ERROR
    message: str = INJECTED_ERROR
    status: int | None = None  # of the HTTP response
    retry_after: int | None = None  # seconds

    def http_status(self, *, is_json_rpc: bool) -> int:
        """Return the status of the response. A JSON-RPC error has status 200, unless the user chose another."""
        return self.status or (HTTPStatus.OK if is_json_rpc else HTTPStatus.SERVICE_UNAVAILABLE).value

    @property
    def http_headers(self) -> dict[str, str]:
        retry = {} if self.retry_after is None else {"Retry-After": str(self.retry_after)}
        return {"Content-Type": "application/json", **retry}

    def body(self, call_id: int | str | None) -> str:
        """Return the error for the JSON-RPC request `call_id`. Without one, it has the form of A2A's HTTP errors."""
        if call_id is None:
            status = self.http_status(is_json_rpc=False)
            name = {"status": "UNAVAILABLE"} if status == HTTPStatus.SERVICE_UNAVAILABLE else {}
            error: dict[str, Any] = {"error": {"code": status, **name, "message": self.message}}
        else:
            error = {"jsonrpc": "2.0", "id": call_id, "error": {"code": self.code, "message": self.message}}
        return json.dumps(error, separators=(",", ":"))
