"""The cryptographic primitives of the noble libraries, which `page/primitives.js` provides."""

from collections.abc import Callable


class NoblePrimitives:
    """See `engine.protocols.primitives.Primitives`.

    `call` takes the name of an operation and its arguments. It returns the result, or None if the input is invalid.
    Bytes are passed in hexadecimal, because Pyodide converts strings without a proxy object.
    """

    def __init__(self, call: Callable[..., str | None]) -> None:
        self._call = call

    def _try(self, operation: str, *arguments: bytes) -> bytes | None:
        result = self._call(operation, *[argument.hex() for argument in arguments])
        return None if result is None else bytes.fromhex(result)

    def _run(self, operation: str, *arguments: bytes) -> bytes:
        result = self._try(operation, *arguments)
        if result is None:
            raise ValueError("a key must be 32 bytes long, and a nonce 12 bytes")
        return result

    def ed25519_public_key(self, secret: bytes) -> bytes:
        return self._run("ed25519PublicKey", secret)

    def ed25519_sign(self, secret: bytes, message: bytes) -> bytes:
        return self._run("ed25519Sign", secret, message)

    def ed25519_verify(self, public: bytes, message: bytes, signature: bytes) -> bool:
        return self._try("ed25519Verify", public, message, signature) == b"\x01"

    def x25519_public_key(self, secret: bytes) -> bytes:
        return self._run("x25519PublicKey", secret)

    def x25519_exchange(self, secret: bytes, public: bytes) -> bytes | None:
        return self._try("x25519Exchange", secret, public)

    def chacha20_poly1305_encrypt(self, key: bytes, nonce: bytes, plaintext: bytes, associated: bytes) -> bytes:
        return self._run("encrypt", key, nonce, plaintext, associated)

    def chacha20_poly1305_decrypt(self, key: bytes, nonce: bytes, ciphertext: bytes, associated: bytes) -> bytes | None:
        return self._try("decrypt", key, nonce, ciphertext, associated)
