"""The differences between remote agents: their skill, how they are discovered, and their version of MCP.

`agent-1` and `agent-2` have the skill `book-flight`, the next two have `pay-invoice`, and so on in turn. Each of their
tasks makes `calls` tool calls. The legacy agent has the skill `translate`, and uses no tools. Arriving tasks need these
skills in turn.
"""

from typing import NamedTuple

from scenarios.interop.protocol.messages.mcp import STATELESS, WITH_SESSION

TOOLS = {"book-flight": "reserve_seat", "pay-invoice": "charge_card"}
"""The tool that each skill of the remote agents calls."""
LEGACY_SKILL = "translate"
SKILLS = (*TOOLS, LEGACY_SKILL)


class Profile(NamedTuple):
    skill: str
    uses_anp: bool  # It publishes a signed ANP description instead of an A2A agent card.
    mcp_version: str


def profile_of(name: str, discovery: str, mcp: str) -> Profile:
    """Return the profile of the remote agent `name`, such as `agent-2`, for these values of the parameters.

    Agents come in pairs with the same skill. With `mixed`, the second of a pair uses ANP and the older MCP.
    """
    pair, is_second = divmod(int(name.rpartition("-")[2]) - 1, 2)
    return Profile(
        skill=SKILLS[pair % len(TOOLS)],
        uses_anp=bool(is_second) if discovery == "mixed" else discovery == "anp",
        mcp_version=(WITH_SESSION if is_second else STATELESS) if mcp == "mixed" else mcp,
    )


def offered_skills(agents: int) -> tuple[str, ...]:
    """Return the skills that a run with this many remote agents offers."""
    pairs = (agents + 1) // 2
    return (*tuple(TOOLS)[:pairs], LEGACY_SKILL)


def host_of(name: str) -> str:
    """Return the host name of the agent `name`."""
    return f"{name}.example"
