"""The things that a proxy cannot see, and their remedies."""

from scenarios.real_programs.blind_spots import BlindSpot

RUNNING_TASKS = BlindSpot(
    "unfinished-tasks",
    "A task was still running when the client last heard of it, so its outcome is not counted",
    "Let the client poll or subscribe until the task ends; push notifications bypass the proxy",
)
EQUAL_CLIENTS = BlindSpot(
    "equal-clients",
    "Several clients send the same headers and have no session, so their names and cancellations are not assigned",
    "Give each client its own User-Agent, or let the server assign sessions",
)


def bypassing_card(url: str) -> BlindSpot:
    """Return the blind spot of an agent card that sends clients to the redacted `url`."""
    return BlindSpot(
        "card-bypasses-proxy",
        f"The agent card names {url}, so calls to that address bypass the proxy",
        "Give --upstream the card's address, or put the upstream's address in the card. gRPC cannot be proxied",
    )


def unreachable_card(url: str) -> BlindSpot:
    """Return the fault of an agent card that the proxy hides by replacing the redacted `url`."""
    return BlindSpot(
        "card-any-address",
        f"The agent card names {url}, which other machines cannot call. The proxy hides this by replacing it",
        "Put the agent's public address in the card",
    )


def undecoded_message(size: str) -> BlindSpot:
    """Return the blind spot of a message that is too large, as `size` says."""
    return BlindSpot(
        "undecoded-message",
        f"A message of {size} was forwarded without being decoded, and no fault applies to it",
        "Send large content as a link",
    )
