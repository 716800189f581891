"""Signs and verifies ANP agent descriptions with the W3C cryptosuite `eddsa-jcs-2022`."""

from hashlib import sha256

from msgspec import json, to_builtins
from msgspec.structs import replace

from engine.protocols import signing
from scenarios.interop.protocol.messages.anp import AgentDescription, DidDocument, VerificationMethod

_BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
_ED25519_PREFIX = b"\xed\x01"  # the multicodec code of an Ed25519 public key


def key_id(did: str) -> str:
    """Return the id of the only key of `did`."""
    return f"{did}#key-1"


def did_document(did: str, secret: bytes) -> DidDocument:
    """Return the document that publishes the public key of `secret`."""
    method = VerificationMethod(key_id(did), did, to_multibase(_ED25519_PREFIX + signing.public_key(secret)))
    return DidDocument(did, (method,), authentication=(method.id,), assertion_method=(method.id,))


def signed(description: AgentDescription, secret: bytes) -> AgentDescription:
    """Return `description` with the signature in its proof."""
    signature = signing.sign(secret, _signing_input(description))
    return description.but(proof=replace(description.proof, proof_value=to_multibase(signature)))


def is_authentic(description: AgentDescription, document: DidDocument) -> bool:
    """Return whether `description` is signed with a key that the DID `document` authorizes for assertions."""
    proof = description.proof
    if description.identifier != document.id or proof.verification_method not in document.assertion_method:
        return False
    return any(
        signing.is_signed(
            from_multibase(method.public_key_multibase).removeprefix(_ED25519_PREFIX),
            _signing_input(description),
            from_multibase(proof.proof_value),
        )
        for method in document.verification_method
        if method.id == proof.verification_method
    )


def _signing_input(description: AgentDescription) -> bytes:
    """Return the hash of the proof's options, followed by the hash of the description without its proof."""
    document = to_builtins(description)
    options = document.pop("proof")
    del options["proofValue"]
    # For documents of ASCII strings, compact JSON with sorted keys is the canonical form of RFC 8785.
    return b"".join([sha256(json.encode(part, order="sorted")).digest() for part in (options, document)])


def to_multibase(data: bytes) -> str:
    """Encode `data` in base58btc, with the multibase prefix `z`."""
    number, digits = int.from_bytes(data), ""
    while number:
        number, digit = divmod(number, 58)
        digits = _BASE58[digit] + digits
    zeros = len(data) - len(data.lstrip(b"\0"))
    return "z" + _BASE58[0] * zeros + digits


def from_multibase(text: str) -> bytes:
    """Decode the result of `to_multibase`. Return no bytes for any other text."""
    digits = text[1:]
    if not text.startswith("z") or digits.strip(_BASE58):
        return b""
    number = 0
    for digit in digits:
        number = number * 58 + _BASE58.index(digit)
    zeros = len(digits) - len(digits.lstrip(_BASE58[0]))
    return bytes(zeros) + number.to_bytes((number.bit_length() + 7) // 8)
