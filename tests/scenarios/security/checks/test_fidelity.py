"""Test vectors for the Merkle log, macaroons, Noise XX and Shamir sharing."""

from itertools import combinations

import pytest

from engine.protocols.merkle import MerkleLog
from scenarios.security.protocol.crypto import shamir
from scenarios.security.protocol.crypto.macaroons import mint
from scenarios.security.protocol.crypto.noise import HandshakeState
from tests.support.fidelity import Row, agree

pytestmark = pytest.mark.fidelity


def exact(figure, expected, measured):
    return Row(figure, expected, measured, 0, 1)


def test_the_merkle_log_of_seven_leaves(request):
    log = MerkleLog([f"d{index}".encode() for index in range(7)])
    assert log.root().hex().startswith("73a590fb266b8155")
    assert [len(log.inclusion_proof(index)) for index in range(6)] == [3] * 6
    rows = [exact("hashes that prove d6", 2, len(log.inclusion_proof(6)))] + [
        exact(f"hashes that prove consistency with size {size}", hashes, len(log.consistency_proof(size)))
        for size, hashes in ((3, 4), (4, 1), (6, 3))
    ]
    agree(request, "Merkle log of d0 to d6", rows, source="RFC 6962")


def test_the_signature_of_a_macaroon(request):
    signature = mint(b"root", "agent-1").attenuated("op = read").signature
    assert signature.hex().startswith("5e56ea9ef5ffdfb4")
    rows = [exact("first two bytes of the signature", 0x5E56, int.from_bytes(signature[:2]))]
    agree(request, "macaroon with one caveat", rows, source="Birgisson et al. 2014")


def test_the_noise_xx_handshake(request):
    initiator = HandshakeState(bytes([1] * 32), bytes([2] * 32), initiator=True)
    responder = HandshakeState(bytes([3] * 32), bytes([4] * 32), initiator=False)
    rows = []
    for number, size in enumerate((32, 96, 64), 1):
        writer, reader = (initiator, responder) if number % 2 else (responder, initiator)
        message = writer.write_message()
        assert reader.read_message(message) == b""
        rows.append(exact(f"bytes of message {number}", size, len(message)))
    assert initiator.symmetric.h == responder.symmetric.h
    assert initiator.symmetric.h.hex().startswith("21acd1864c5e1ad3")
    rows.append(exact("extra bytes per message", 16, len(initiator.split()[0].encrypt_with_ad(b"", b"task")) - 4))
    agree(request, "Noise_XX_25519_ChaChaPoly_SHA256", rows, source="Perrin 2018")


def test_shamir_shares_of_1234(request):
    shares = {x: shamir.evaluate((1234, 166, 94), x, 1613) for x in range(1, 6)}
    assert {shamir.interpolate(dict(three), 0, 1613) for three in combinations(shares.items(), 3)} == {1234}
    rows = [exact(f"share {x}", value, shares[x]) for x, value in enumerate((1494, 329, 965, 176, 1188), 1)]
    agree(request, "1234 + 166x + 94x² mod 1613", rows, source="Shamir 1979")
