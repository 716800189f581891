"""Macaroons with first-party caveats (Birgisson et al. 2014), compatible with libmacaroons' signatures.

The signature is a chain of HMACs. Any holder can add a caveat, and nobody can remove one without the secret.
"""

import hmac
from functools import lru_cache

from msgspec import Struct

KEY_GENERATOR = b"macaroons-key-generator"


class Macaroon(Struct, frozen=True, array_like=True):
    """A bearer token that is valid only where all of its `caveats` hold."""

    identifier: str
    caveats: tuple[str, ...]
    signature: bytes

    def attenuated(self, *caveats: str) -> Macaroon:
        """Return a copy with further `caveats`."""
        return Macaroon(self.identifier, self.caveats + caveats, _chain(self.signature, *caveats))

    def is_signed_by(self, secret: bytes) -> bool:
        """Return whether it was minted with `secret`, and has lost no caveat since."""
        expected = mint(secret, self.identifier).attenuated(*self.caveats)
        return hmac.compare_digest(expected.signature, self.signature)


def mint(secret: bytes, identifier: str) -> Macaroon:
    """Return a macaroon without caveats."""
    return Macaroon(identifier, (), _chain(_hmac(KEY_GENERATOR, secret), identifier))


def _chain(key: bytes, *texts: str) -> bytes:
    for text in texts:
        key = _hmac(key, text.encode())
    return key


@lru_cache(maxsize=4_096)
def _hmac(key: bytes, message: bytes) -> bytes:
    return hmac.digest(key, message, "sha256")
