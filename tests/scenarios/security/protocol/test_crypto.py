"""The cryptographic constructions, compared with independent implementations."""

from collections import Counter
from itertools import combinations, product

import pymacaroons
import pytest
import shamirs
from msgspec.structs import replace
from noise.connection import Keypair, NoiseConnection

from engine.base.streams import Stream
from scenarios.security.protocol import access
from scenarios.security.protocol.crypto import noise, shamir
from scenarios.security.protocol.crypto.macaroons import mint
from scenarios.security.protocol.decisions import DeniedError
from scenarios.security.protocol.messages import Task


@pytest.mark.parametrize("initiator", [True, False])
def test_noise_interoperates_with_noiseprotocol(initiator):
    ours = noise.HandshakeState(bytes([1] * 32), bytes([2] * 32), initiator=initiator)
    theirs = NoiseConnection.from_name(noise.PROTOCOL_NAME)
    (theirs.set_as_responder if initiator else theirs.set_as_initiator)()
    theirs.set_keypair_from_private_bytes(Keypair.STATIC, bytes([3] * 32))
    theirs.start_handshake()
    writer, reader = (ours, theirs) if initiator else (theirs, ours)
    for payload in (b"", b"second", b"third"):
        assert reader.read_message(bytes(writer.write_message(payload))) == payload
        writer, reader = reader, writer
    assert ours.symmetric.h == theirs.get_handshake_hash()
    sending, receiving = ours.split()
    for text in (b"one", b"two"):
        assert theirs.decrypt(sending.encrypt_with_ad(b"", text)) == text
        assert receiving.decrypt_with_ad(b"", theirs.encrypt(text)) == text


@pytest.mark.parametrize("damage", [lambda data: data[:-1], lambda data: b"", lambda data: bytes(32) + data[32:]])
def test_a_damaged_handshake_message_is_refused(damage):
    initiator = noise.HandshakeState(bytes([1] * 32), bytes([2] * 32), initiator=True)
    responder = noise.HandshakeState(bytes([3] * 32), bytes([4] * 32), initiator=False)
    responder.read_message(initiator.write_message())
    with pytest.raises(noise.NoiseError):
        initiator.read_message(damage(responder.write_message()))


def test_macaroons_agree_with_pymacaroons():
    theirs = pymacaroons.Macaroon(identifier="token of c-1", key="secret")
    for caveat in ("role = nurse", "record = r3"):
        theirs.add_first_party_caveat(caveat)
    assert mint(b"secret", "token of c-1").attenuated("role = nurse", "record = r3").signature.hex() == theirs.signature


NURSE = access.enrolment_token(1, "c-1")
FOR_R3 = access.restrict(NURSE, "read", 3, 100)


@pytest.mark.parametrize(
    ("token", "client", "operation", "record", "now", "reason"),
    [
        (None, "c-1", "read", 3, 0, "invalid token"),
        (replace(FOR_R3, caveats=NURSE.caveats), "c-1", "read", 4, 0, "invalid token"),
        (access.enrolment_token(2, "c-1"), "c-1", "read", 3, 0, "invalid token"),
        (FOR_R3, "c-3", "read", 3, 0, "unmet caveat holder = c-1"),
        (FOR_R3, "c-1", "read", 4, 0, "unmet caveat record = r3"),
        (FOR_R3, "c-1", "read", 3, 100, "expired token"),
        (NURSE.attenuated("role = doctor"), "c-1", "write", 3, 0, "unmet caveat role = nurse"),
        (NURSE.attenuated("weather = fine"), "c-1", "read", 3, 0, "unmet caveat weather = fine"),
    ],
)
def test_a_token_permits_only_what_all_its_caveats_permit(token, client, operation, record, now, reason):
    secret = access.token_secret(1)
    assert access.authorize(Task(1, "read", 3, 0, 100, FOR_R3), "c-1", 99, secret) == "token of c-1, role = nurse"
    with pytest.raises(DeniedError, match=reason):
        access.authorize(Task(1, operation, record, 0, 100, token), client, now, secret)


def test_shamirs_recovers_the_secret_from_our_shares():
    shares = shamir.share(1234, 2, 5, Stream(1, "test"))
    assert shamirs.interpolate([shamirs.share(x, shares[x], shamir.PRIME) for x in (1, 3, 5)]) == 1234


def test_t_shares_fit_every_secret_equally_often():
    seen = Counter(
        (coefficients[0], shamir.evaluate(coefficients, 1, 7), shamir.evaluate(coefficients, 3, 7))
        for coefficients in product(range(7), repeat=3)
    )
    assert len(seen) == 7**3


@pytest.mark.parametrize("threshold", [1, 2, 3])
def test_a_product_of_sharings_needs_2t_plus_1_shares(threshold):
    rng = Stream(1, "test")
    left, right = (shamir.share(secret, threshold, 2 * threshold + 1, rng) for secret in (6, 7))
    products = {x: left[x] * right[x] for x in left}
    assert shamir.interpolate(products) == 42
    products.popitem()
    assert shamir.interpolate(products) != 42


@pytest.mark.parametrize("threshold", [1, 2])
def test_correcting_t_false_shares_needs_3t_plus_1_shares(threshold):
    rng = Stream(1, "test")
    shares = shamir.share(1234, threshold, 3 * threshold + 1, rng)
    assert shamir.decode(shares, threshold) == 1234
    for false in combinations(range(1, 3 * threshold + 1), threshold):
        received = shares | {x: rng.below(shamir.PRIME) for x in false}
        assert shamir.decode(received, threshold) == 1234
        received.popitem()
        assert shamir.decode(received, threshold) is None
