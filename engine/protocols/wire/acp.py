"""Summarizes messages of the Agent Communication Protocol 0.2.0, the REST protocol that merged into A2A."""

import re

from engine.protocols.wire.fields import JsonObject, as_state, as_text, count_of
from engine.protocols.wire.summary import WireSummary

_ROUTES = (
    ("GET", re.compile("/agents$"), "listAgents"),
    ("POST", re.compile("/runs$"), "createRun"),
    ("GET", re.compile("/runs/(?P<run>[^/]+)$"), "getRun"),
    ("POST", re.compile("/runs/(?P<run>[^/]+)$"), "resumeRun"),
    ("POST", re.compile("/runs/(?P<run>[^/]+)/cancel$"), "cancelRun"),
)


def summarize_route(verb: str, path: str) -> WireSummary | None:
    """Summarize a request, or return None if ACP has no such route."""
    for route_verb, pattern, operation in _ROUTES:
        if verb == route_verb and (match := pattern.search(path)):
            run_id = as_text(match.groupdict().get("run"))
            return WireSummary("acp", "request", None, operation, operation, task_id=run_id)
    return None


def is_result(body: JsonObject) -> bool:
    """Return whether a body whose request is unknown is an ACP run or list of agents."""
    return ("run_id" in body and "agent_name" in body) or isinstance(body.get("agents"), list)


def summarize_result(reply: WireSummary, body: JsonObject) -> WireSummary:
    """Add a run or a list of agents to the summary `reply`."""
    state = as_state(body.get("status"))
    return reply._replace(
        protocol="acp",
        task_id=as_text(body.get("run_id")) or reply.task_id,
        task_state=state,
        needs_input=state == "awaiting",
        detail=count_of(body["agents"], "agent") if "agents" in body else "",
    )
