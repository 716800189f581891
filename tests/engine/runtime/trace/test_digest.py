"""The running digest depends on every event, and not on how the run is sliced."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from engine.runtime.events import Kind
from engine.runtime.trace.digest import BLOCK, RECORD, Digest
from tests.support.engine import busy_run


def record(number: int, *, time: int = 0, target: int = 1, source: int = 2, kind: int = 0) -> bytes:
    return RECORD.pack(time, number, target, source, kind)


def digest_of(records: list[bytes], folds: set[int]) -> str:
    digest = Digest()
    for at, one in enumerate(records):
        digest.unhashed += one
        if at in folds:
            digest.hash_full_blocks()
    return digest.hexdigest()


def test_the_digest_of_known_records_is_stable() -> None:
    # Whoever sees this fail has made every recorded digest worthless.
    digest = Digest()
    for number in range(3_000):
        digest.unhashed += record(number, time=number * 7)
    digest.add_command(21_000, "crash a-1")
    assert digest.hexdigest() == "9053a34a314ebef0a45fa7ba6d6f29ea"
    assert Digest().hexdigest() == "cae66941d9efbd404e4d88758ea67670"


@pytest.mark.integration
@settings(max_examples=25)
@given(st.sets(st.integers(0, 2_999)))
def test_the_digest_does_not_depend_on_when_blocks_are_hashed(folds: set[int]) -> None:
    records = [record(number) for number in range(3_000)]
    assert digest_of(records, folds) == digest_of(records, set())


def test_every_field_of_an_event_affects_the_digest() -> None:
    events = [
        record(1),
        record(2),
        record(1, time=1),
        record(1, target=0),
        record(1, source=0),
        record(1, kind=int(Kind.LOST)),
    ]
    assert len({digest_of([record(0), one], set()) for one in events}) == len(events)
    assert digest_of([record(1), record(2)], set()) != digest_of([record(2), record(1)], set())


def test_reading_the_digest_does_not_change_it() -> None:
    asked, silent = Digest(), Digest()
    for number in range(2_500):
        asked.unhashed += record(number)
        silent.unhashed += record(number)
        if number % 700 == 0:
            asked.hexdigest()
    assert asked.hexdigest() == asked.hexdigest() == silent.hexdigest()


def test_the_pending_buffer_stays_small() -> None:
    digest = Digest()
    for number in range(5_000):
        digest.unhashed += record(number)
    digest.hash_full_blocks()
    assert len(digest.unhashed) < BLOCK


def test_state_can_be_saved_in_the_middle_of_a_block() -> None:
    digest = Digest()
    for number in range(1_500):
        digest.unhashed += record(number)
    digest.hash_full_blocks()  # one block is hashed, the rest waits
    state = digest.state()
    other = Digest()
    other.load(state)
    for number in range(1_500, 3_000):
        digest.unhashed += record(number)
        other.unhashed += record(number)
    assert other.hexdigest() == digest.hexdigest()
    back = digest
    back.load(state)
    assert back.hexdigest() != other.hexdigest()


def test_the_text_of_a_command_affects_the_digest() -> None:
    digests = set()
    for text in ("crash a-1", "crash a-2", "crash a-é"):
        digest = Digest()
        digest.add_command(5, text)
        digests.add(digest.hexdigest())
    assert len(digests) == 3


@pytest.mark.integration
def test_stepping_gives_the_same_digest_as_one_run_call() -> None:
    whole, stepped = busy_run(), busy_run()
    whole.run(events=2_500)
    while stepped.events < 2_500:
        assert stepped.step()
    assert stepped.digest == whole.digest
    assert busy_run(seed=2).digest == busy_run(seed=1).digest  # of no events
    other = busy_run(seed=2)
    other.run(events=2_500)
    assert other.digest != whole.digest


def test_reading_the_digest_does_not_change_a_run() -> None:
    whole, asked = busy_run(), busy_run()
    whole.run(events=2_200)
    for _ in range(22):
        asked.run(events=100)
        assert len(asked.digest) == 32
    assert asked.digest == whole.digest
