"""Access control: the permissions of each role, and the caveats of tokens.

A token is a macaroon whose caveats name its holder and role. A nurse may read, and a doctor may also write and delete.
For each task, the client adds caveats for the operation, the record and the expiry time.
"""

from collections.abc import Mapping
from functools import lru_cache

from scenarios.security.protocol.crypto.macaroons import Macaroon, mint
from scenarios.security.protocol.decisions import DeniedError
from scenarios.security.protocol.identity import named_key
from scenarios.security.protocol.messages import Operation, Task

PERMISSIONS: Mapping[str, tuple[Operation, ...]] = {"nurse": ("read",), "doctor": ("read", "write", "delete")}
UNCHECKED = "none: access control is off"


def access_role(client: str) -> str:
    """Return the role of the client with this name. Those with odd numbers are nurses."""
    return "nurse" if client.endswith(tuple("13579")) else "doctor"


def token_secret(seed: int) -> bytes:
    """Return the secret with which tokens are minted at enrolment, and which the workers use to verify them."""
    return named_key(seed, "tokens")


@lru_cache(maxsize=1_024)
def enrolment_token(seed: int, client: str) -> Macaroon:
    """Return the long-lived token that a client gets with its certificate. It never travels in this form."""
    token = mint(token_secret(seed), f"token of {client}")
    return token.attenuated(f"holder = {client}", f"role = {access_role(client)}")


def restrict(token: Macaroon, operation: Operation, record: int, expires: int) -> Macaroon:
    """Return a token for one task, which is of little use to an adversary that reads it."""
    return token.attenuated(f"op = {operation}", f"record = r{record}", f"time < {expires}")


def authorize(task: Task, client: str, now: int, secret: bytes) -> str:
    """Return the right by which `client` may have `task` executed. Raise DeniedError if it has none."""
    token = task.token
    if token is None or not token.is_signed_by(secret):
        raise DeniedError("access_control", "invalid token")
    for caveat in token.caveats:
        if not _holds(caveat, task, client, now):
            reason = "expired token" if caveat.startswith("time") else f"unmet caveat {caveat}"
            raise DeniedError("access_control", reason)
    return f"{token.identifier}, {token.caveats[1]}"


def _holds(caveat: str, task: Task, client: str, now: int) -> bool:
    match caveat.split():
        case ["holder", "=", holder]:
            return holder == client
        case ["role", "=", role]:
            return task.operation in PERMISSIONS.get(role, ())
        case ["op", "=", operation]:
            return operation == task.operation
        case ["record", "=", record]:
            return record == f"r{task.record}"
        case ["time", "<", limit]:
            return limit.isdecimal() and now < int(limit)
    return False  # an unknown caveat must not be ignored
