"""Keys, signatures and authenticators."""

import pytest

from engine.protocols.signing import MAC_SIZE, is_mac, is_signed, mac, public_key, secret_key, shared_key, sign
from tests.support.primitives import ED25519_VECTORS


@pytest.mark.parametrize(("secret", "public", "message", "signature"), ED25519_VECTORS)
def test_signatures_match_the_standard_test_vectors(secret: str, public: str, message: str, signature: str) -> None:
    key, said = bytes.fromhex(secret), bytes.fromhex(message)
    assert public_key(key).hex() == public
    assert sign(key, said).hex() == signature
    assert is_signed(bytes.fromhex(public), said, bytes.fromhex(signature))


def test_a_signature_is_valid_for_one_message_and_one_key() -> None:
    anna, ben = secret_key(1, "anna"), secret_key(1, "ben")
    signature = sign(anna, b"yes")
    assert is_signed(public_key(anna), b"yes", signature)
    assert not is_signed(public_key(anna), b"no", signature)
    assert not is_signed(public_key(ben), b"yes", signature)
    assert not is_signed(public_key(anna), b"yes", signature[:-1] + bytes([signature[-1] ^ 1]))


@pytest.mark.parametrize("key", [b"", b"short", bytes(33)])
def test_a_key_of_the_wrong_size_is_rejected(key: bytes) -> None:
    assert not is_signed(key, b"yes", bytes(64))


@pytest.mark.parametrize("signature", [b"", bytes(63), bytes(65), bytes(100_000)])
def test_a_signature_of_the_wrong_size_is_rejected(signature: bytes) -> None:
    assert not is_signed(public_key(secret_key(1, "anna")), b"yes", signature)


def test_keys_are_derived_from_a_seed_and_a_name() -> None:
    assert secret_key(1, "anna") == secret_key(1, "anna")
    assert len({secret_key(seed, name) for seed in (1, 2) for name in ("anna", "ben")}) == 4
    assert all(len(secret_key(1, name)) == 32 for name in ("", "anna", "é"))


def test_a_shared_key_is_symmetric() -> None:
    assert shared_key(1, "anna", "ben") == shared_key(1, "ben", "anna")
    assert len({shared_key(1, "anna", other) for other in ("ben", "cleo")} | {shared_key(2, "anna", "ben")}) == 3


def test_a_mac_is_valid_for_one_message_and_one_pair() -> None:
    key = shared_key(1, "anna", "ben")
    made = mac(key, b"yes")
    assert len(made) == MAC_SIZE
    assert is_mac(key, b"yes", made)
    assert not is_mac(key, b"no", made)
    assert not is_mac(shared_key(1, "anna", "cleo"), b"yes", made)
