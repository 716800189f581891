"""Summarizes the discovery documents of the Agent Network Protocol: agent descriptions and DID documents."""

from engine.protocols.wire.fields import JsonObject, as_text
from engine.protocols.wire.summary import WireSummary

_DOCUMENTS = {"ad.json": "GetAgentDescription", "did.json": "GetDidDocument"}


def summarize_route(verb: str, path: str) -> WireSummary | None:
    """Summarize a request for a document, or return None for any other route."""
    operation = _DOCUMENTS.get(path.rpartition("/")[2]) if verb == "GET" else None
    return WireSummary("anp", "request", None, operation, operation) if operation else None


def is_result(body: JsonObject) -> bool:
    """Return whether a body whose request is unknown is an agent description or a DID document."""
    return body.get("protocolType") == "ANP" or "verificationMethod" in body


def summarize_result(reply: WireSummary, body: JsonObject) -> WireSummary:
    """Add a document to the summary `reply`. The proof of a description is not verified."""
    if "verificationMethod" in body:
        detail = f"DID document of {as_text(body.get('id')) or 'an unnamed agent'}"
    else:
        signed = "signed" if "proof" in body else "unsigned"
        detail = f"{signed} description of {as_text(body.get('name')) or 'an unnamed agent'}"
    return reply._replace(protocol="anp", detail=as_text(detail))
