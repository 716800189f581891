"""ANP discovery: a signed agent description, and the `did:wba` document that holds the key."""

from msgspec import Struct, field

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message
from scenarios.interop.protocol.messages.envelopes import TIMESTAMP, HttpRequest


class GetDid(HttpRequest):
    path = "/.well-known/did.json"

    display = MessageDisplay(
        "GET did.json",
        short_label="GET did",
        rule="Reply with the DID document, which holds the agent's public key.",
        name=("request for the DID", "get DID"),
    )


class VerificationMethod(Struct, frozen=True, rename="camel"):
    id: str
    controller: str
    public_key_multibase: str
    type: str = "Multikey"


class DidDocument(Message, rename="camel"):
    id: str
    verification_method: tuple[VerificationMethod, ...]
    authentication: tuple[str, ...]
    assertion_method: tuple[str, ...]
    context: tuple[str, ...] = field(
        default=("https://www.w3.org/ns/did/v1", "https://w3id.org/security/multikey/v1"), name="@context"
    )

    display = MessageDisplay(
        "DIDDocument",
        Field("id", "the agent's decentralized identifier"),
        Field(
            "publicKey",
            "the key that verifies the agent's description",
            "verification_method",
            lambda value, formatter: formatter.text([one.public_key_multibase for one in value]),
            summary=False,
        ),
        Field("authentication", "the keys with which the agent authenticates", summary=False),
        Field("assertionMethod", "the keys with which it signs documents", "assertion_method", summary=False),
        Field("@context", "the JSON-LD vocabularies", "context", summary=False),
        rule="If the agent is still being discovered, keep the document, and request its description.",
        name="DID document",
    )


class GetDescription(HttpRequest):
    path = "/ad.json"

    display = MessageDisplay(
        "GET ad.json",
        rule="Reply with the ANP agent description, signed with the key of the DID document.",
        name=("description request", "describe"),
    )


class Interface(Struct, frozen=True):
    url: str
    protocol: str = "A2A"
    type: str = "StructuredInterface"


class Proof(Struct, frozen=True, rename="camel"):
    """A W3C Data Integrity proof."""

    verification_method: str
    proof_value: str = ""
    type: str = "DataIntegrityProof"
    cryptosuite: str = "eddsa-jcs-2022"
    proof_purpose: str = "assertionMethod"
    created: str = TIMESTAMP


class AgentDescription(Message, rename="camel"):
    name: str
    identifier: str  # the agent's DID
    url: str
    category: str  # the agent's skill
    interfaces: tuple[Interface, ...]
    proof: Proof
    protocol_type: str = "ANP"
    protocol_version: str = "1.0.0"
    type: str = "Product"

    display = MessageDisplay(
        "AgentDescription",
        Field("name", "the name of the agent"),
        Field("skill", "the kind of task that it accepts", "category"),
        Field("did", "its decentralized identifier", "identifier"),
        Field("proof", "the signature of the description", "proof.proof_value", summary=False),
        Field("url", "where the description is published", summary=False),
        Field(
            "interfaces",
            "the URLs at which it speaks A2A",
            format=lambda value, formatter: formatter.text([one.url for one in value]),
            summary=False,
        ),
        Field("protocolType", "the protocol of the description", "protocol_type", summary=False),
        Field("protocolVersion", "the version of that protocol", "protocol_version", summary=False),
        Field("type", "the type of the described entity", summary=False),
        short_label="Description",
        rule="Verify the proof with the key in the DID document. If it is valid, add the agent to the directory, "
        "and delegate the waiting tasks.",
        name="description",
    )
