"""Message authentication with MACs and signatures."""

import pytest

from engine.protocols.authentication import Authenticated, Authentication, is_proven, make_authenticator
from engine.protocols.signing import MAC_SIZE, SIGNATURE_SIZE
from engine.protocols.wellformed import Number, is_well_formed

NAMES = ("anna", "ben", "carla")


class Vote(Authenticated):
    round: Number
    replica: Number


class Certificate(Authenticated):
    """Is passed on."""

    votes: tuple[Vote, ...]
    leader: Number
    signed = True
    written_by = "leader"


def sealed(way: Authentication, message: Authenticated, author: str = "anna") -> Authenticated:
    return message.but(auth=make_authenticator(way, message, 7, author, NAMES))


@pytest.mark.parametrize("way", ["mac", "signature"])
def test_each_reader_verifies_the_author_and_detects_changes(way: Authentication) -> None:
    vote = sealed(way, Vote(3, 0))
    assert is_well_formed(vote) and vote.author == 0
    for place, name in enumerate(NAMES):
        assert is_proven(way, vote, 7, "anna", name, place)
        assert not is_proven(way, vote.but(round=4), 7, "anna", name, place)
        assert not is_proven(way, vote.but(auth=b""), 7, "anna", name, place)
        assert not is_proven(way, sealed(way, Vote(3, 0), "ben"), 7, "anna", name, place)


def test_forwarded_messages_are_signed_and_others_have_a_mac_per_reader() -> None:
    assert len(sealed("mac", Vote(3, 0)).auth) == MAC_SIZE * len(NAMES)
    certificate = sealed("mac", Certificate((Vote(3, 0), Vote(3, 1)), 2), "carla")
    assert len(certificate.auth) == SIGNATURE_SIZE and certificate.author == 2
    assert is_proven("mac", certificate, 7, "carla", "a stranger")


def test_without_authentication_every_message_is_accepted() -> None:
    assert sealed("none", Vote(3, 0)) == Vote(3, 0)
    assert is_proven("none", Vote(3, 0), 7, "anna", "ben")


def test_an_authenticator_is_not_valid_for_another_message_kind() -> None:
    class Veto(Authenticated):
        round: Number
        replica: Number

    assert Veto(3, 0).content() != Vote(3, 0).content()
