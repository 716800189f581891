"""A log loses its generated words, and its tracebacks stay readable."""

import pytest

from app.runs.real_programs.watch.redaction import REDACTED, Redactor
from tests.support.watching import untagged

TRACEBACKS = r"""2026-03-01T03:00:29.123Z WARNING uvicorn.error retrying in 120000ms
Traceback (most recent call last):
  File "/srv/.venv/lib/python3.12/site-packages/urllib3/connectionpool.py", line 787, in urlopen
    response = self._make_request(conn, method, url, timeout=timeout_obj)
               ~~~~~~~~~~~~~~~~~~^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
  File "C:\Python311\Lib\json\decoder.py", line 337, in decode
urllib3.exceptions.MaxRetryError: HTTPSConnectionPool(host='api.example.com', port=443): /api/v1/orders
psycopg2.OperationalError: <Connection object at 0x7f3a2b1c9d50> [SSL: CERTIFICATE_VERIFY_FAILED]
sqlite3.IntegrityError: _pydantic_core.cpython-311-x86_64-linux-gnu.so
Error: connect ECONNREFUSED 127.0.0.1:5432
    at TCPConnectWrap.afterConnect [as oncomplete] (node:net:1555:16)
    at async Promise.all (file:///srv/node_modules/@modelcontextprotocol/sdk/dist/esm/server/mcp.js:12:3)
panic: runtime error: invalid memory address [signal SIGSEGV: code=0x1 addr=0x0 pc=0x47e2b4]
main.(*Server).handle(0xc000012345, {0x4a1b20, 0x5})
	at java.base/java.util.concurrent.ThreadPoolExecutor$Worker.run(ThreadPoolExecutor.java:635)
thread 'main' panicked at src/main.rs:4:5: called `Result::unwrap()` on an `Err` value"""


def redacted(text):
    return untagged(Redactor().log_chunk("", text, 100_000)[0])


def test_tracebacks_are_kept():
    assert redacted(TRACEBACKS) == TRACEBACKS


@pytest.mark.parametrize(
    "secret",
    [
        "Aa1Kq81x7Kd02mPv",
        "bot7012345678:AAH-dqTcvCH1vGWJxfSeofSAs0K5PALDsaw",
        "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
        "550e8400-e29b-41d4-a716-446655440000",
        "x7!Kq#2m$Pv9",
        "qzkxwvbnmplrtsdf",
        "0x4c0883a69102937d6231471b5dbb6204fe5129617082792ae468d01a3f362318",
    ],
)
@pytest.mark.parametrize(
    "line", ["db_url\n  Extra inputs are not permitted [input_value='§', input_type=str]", "GET /hooks/§/send 200", "§"]
)
def test_a_generated_word_is_removed_without_a_name(line, secret):
    assert redacted(line.replace("§", secret)) == line.replace("§", REDACTED)
