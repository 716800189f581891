"""The drawn cells of PBFT's vote matrix, compared with the replicas' logs and timers."""

import random
import re
from collections import Counter

import pytest

from engine.declarations.stories import obstacle_of
from engine.runtime.events import SENT, TIME
from scenarios.launch import launch
from scenarios.pbft.checks.faults import wrong_digest
from scenarios.pbft.commentary.tutorials import EQUIVOCATION
from scenarios.pbft.queries import cluster
from scenarios.pbft.screen import views
from tests.support.countdowns import (
    MAIN_VIEW_SIZES,
    random_states,
    time_of_next,
    timers_in,
)
from tests.support.demos import demo
from tests.support.headlines import headline
from widgets.main_view.layout import compose

NARROW, WIDE = MAIN_VIEW_SIZES.values()
QUORUM = 3
COMMANDS = (
    *["crash primary", "crash r2", "freeze primary", "partition r0,r1,c-1 | *", "partition r3 | *", "loss 20%"],
    *["byzantine primary equivocator"] * 3,
    *["byzantine r2 liar", "byzantine r0,r1 colluder", "byzantine primary silent", "latency 150ms", "skew r1 +20%"],
    *["heal", "restart *"] * 3,
    *["thaw *", "loss 0%", "byzantine r* honest"],
)
CELL = re.compile(r"(?P<own>[■A-Z]*)(?P<missing>□*)(?P<kept>◆?)(?:\+(?P<others>[A-Z\d]+))?(?:✗(?P<false>\d*))?")


def drawn_picture(sim, size):
    """Draw the matrix, the chain and the sequence diagram, which replace the phase diagram in manual mode."""
    return compose(views.main_view(sim).zoomed_parts[:3], *size)


def drawn_lines(sim, size):
    return ["".join(text for text, _ in line) for line in drawn_picture(sim, size).lines]


def read_grid(lines):
    """Return the four drawn cells of each seq and replica, and the text that ends each replica's row."""
    if "│" in lines[0]:  # the chain is beside the grid
        lines = [line[: lines[0].rindex("│")] for line in lines]
    heading = next((line for line in lines if re.match(r" +seq \d", line)), "")
    numbers = [int(number) for number in re.findall(r"\d+", heading)]
    cells, ends = {}, {}
    for line in lines[: 5 + 2 * 4]:
        if (match := re.match(r" (r\d) [♛✕☠◐]* ", line)) and match[1] not in ends:
            words = line[match.end() :].replace("│", " ").split()
            cells |= {(seq, match[1]): words[4 * index : 4 * index + 4] for index, seq in enumerate(numbers)}
            ends[match[1]] = " ".join(words[4 * len(numbers) :])
    return cells, ends


def execution_of(replica, seq):
    return next((entry for entry in replica.chain if entry.block.seq == seq), None)


def accepted_digests(sim, seq):
    replicas = cluster.replicas(sim)
    executed = {entry.block.digest for replica in replicas if (entry := execution_of(replica, seq))}
    return executed.union(*[replica.log[seq].pre_prepared for replica in replicas if seq in replica.log])


def held_votes(votes, view):
    return Counter({digest: voters.bit_count() for (its_view, digest), voters in votes.items() if its_view == view})


def check_votes(text, held, own, accepted, letters):
    """Compare a drawn cell with the `held` votes. `own` is the digest of the replica's batch, if it has one."""
    cell = CELL.fullmatch(text)
    assert cell and not cell["kept"] and len(cell["own"] + cell["missing"]) == QUORUM, text
    false = {wrong_digest(digest) for digest in {*accepted, *held}}
    assert (0 if cell["false"] is None else int(cell["false"] or 1)) == sum(held[digest] for digest in false)
    true = Counter({digest: count for digest, count in held.items() if digest not in false})
    drawn = Counter(cell["own"])
    for letter, count in re.findall(r"([A-Z])(\d*)", cell["others"] or ""):
        drawn[letter] += int(count or 1)
    if own is not None:
        assert len(cell["own"]) == min(QUORUM, true[own])
        if cell["own"]:
            assert letters.setdefault(own, cell["own"][0]) == cell["own"][0]
    assert sorted(drawn.values()) == sorted(min(QUORUM, count) for count in true.values())
    assert all(drawn[letters[digest]] == min(QUORUM, count) for digest, count in true.items() if digest in letters)


def check_cells(replica, seq, cells, accepted, letters):
    """Compare a replica's drawn cells for `seq` with its log. `letters` collects the glyph of each digest."""
    pre_prepare, prepare, commit, executed = cells
    slot, execution = replica.log.get(seq), execution_of(replica, seq)
    assert executed.startswith("✓") == (replica.last_executed >= seq)
    if execution is not None and execution.by_votes:  # it had both certificates, even if it has discarded them
        digest = execution.block.digest
        assert letters.setdefault(digest, pre_prepare) == pre_prepare
        for text, phase in ((prepare, "prepares"), (commit, "commits")):
            held = held_votes(getattr(slot, phase), execution.view) if slot else Counter()
            held[digest] = QUORUM
            check_votes(text, held, digest, accepted, letters)
        return
    if slot is None:
        assert cells[:3] == ["·"] * 3
        return
    own = slot.pre_prepare.digest if slot.pre_prepare else None
    view = slot.view if own else max((view for view, _ in (*slot.prepares, *slot.commits)), default=0)
    assert pre_prepare == (letters.setdefault(own, pre_prepare) if own else "□")
    kept = slot.last_prepared
    if kept is not None and not slot.prepared and own in (None, kept.digest):
        assert prepare == letters.setdefault(kept.digest, prepare[0]) * QUORUM + "◆"
    else:
        check_votes(prepare, held_votes(slot.prepares, view) + Counter([own] if own else []), own, accepted, letters)
    check_votes(commit, held_votes(slot.commits, view), own, accepted, letters)


def check_timers(sim, lines, ends):
    """Compare the drawn countdowns with the scheduled timers, and return their number."""
    texts = [*lines[:1], *headline(sim, is_playing=True).texts[:1]]
    found = [(sim.agents[sim.ids[name]], timer) for name, end in ends.items() for timer in timers_in([end])]
    found += [(sim.agents[sim.ids[re.search(r"(\S+) re(quests|sends)", one.text)[1]]], one) for one in timers_in(texts)]
    for agent, timer in found:
        if "resends" in timer.text:
            name = "retry" if agent in cluster.replicas(sim) else "retransmit"
        else:
            name = "new view" if agent.view_pending else "progress"
        event = agent.ctx.timers[name]
        remaining = max(0, event[TIME] - sim.now)
        assert timer.ends_after(remaining) and timer.has_share(remaining / (event[TIME] - event[SENT]))
    return len(found)


def check_run(seed):
    """Check the frames of one run, and return how often each feature was drawn."""
    seen = Counter()
    for sim in random_states("pbft", random.Random(seed), COMMANDS, frames=40, max_step=0.5):
        letters_of_seq = {}
        for size in (NARROW, WIDE):
            lines = drawn_lines(sim, size)
            cells, ends = read_grid(lines)
            assert list(ends) == ["r0", "r1", "r2", "r3"]
            for (seq, name), four in cells.items():
                letters = letters_of_seq.setdefault(seq, {})
                check_cells(sim.agents[sim.ids[name]], seq, four, accepted_digests(sim, seq), letters)
                seen.update(set("".join(four)))
            seen["timers"] += check_timers(sim, lines, ends)
        for letters in letters_of_seq.values():
            assert len(set(letters.values())) == len(letters), "two batches look alike"
    return seen


@pytest.mark.integration
def test_the_drawn_grid_has_the_votes_and_timers_that_each_replica_holds():
    seen = sum(map(check_run, range(4)), Counter())
    assert all(seen[feature] for feature in ("■", "□", "A", "B", "+", "✗", "timers")), seen


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4, 40))
def test_the_drawn_grid_is_true_for_many_seeds(seed):
    assert check_run(seed).total()


def countdown_in_status_line(sim):
    [timer] = timers_in(obstacle_of(sim).texts()[:1])
    return timer


@pytest.mark.integration
@pytest.mark.parametrize("size", [NARROW, WIDE])
def test_countdowns_lead_from_the_primarys_crash_to_the_view_change(size):
    sim = demo("pbft")
    sim.run(until=2)
    assert not timers_in(drawn_lines(sim, size))
    sim.apply("crash r0")
    sim.run(until=2.8)
    assert not timers_in(drawn_lines(sim, size))
    timer = countdown_in_status_line(sim)
    assert "c-2 resends" in timer.text and timer.ends_after(time_of_next(sim, "asks-all"))
    sim.run(until=3.8)
    timer = countdown_in_status_line(sim)
    assert timer.text.endswith("r3 requests view 1 in") and len(timers_in(drawn_lines(sim, size))) == 3
    assert timer.ends_after(time_of_next(sim, "wants-view"))
    sim.run(until=6)
    assert not timers_in(drawn_lines(sim, size))


def test_a_replica_that_changes_the_view_alone_is_not_a_view_change():
    sim = launch("pbft", {"requests": 0}, 1, "at 0.1s partition r3,c-2 | *\nat 4s heal")
    sim.run(until=7)
    assert cluster.replicas(sim)[3].view_pending and cluster.current_view(sim) == 0
    [line] = sim.scenario.headlines(sim)
    assert line.texts[0] == "Only r3 voted for a new primary, so a quorum continues in view 0"


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(1, 5))
def test_the_grid_shows_what_the_equivocation_tutorial_says(seed):
    sim = launch("pbft", EQUIVOCATION.params, seed)
    time_of_next(sim, "final")
    sim.apply("byzantine r0 equivocator")
    time_of_next(sim, "equivocates")
    seq = sim.trace.notes.after(0)[[note.kind for note in sim.trace.notes].index("equivocates")].data.seq
    assert all(read_grid(drawn_lines(sim, size))[0][seq, "r0"][0] == "A" for size in (NARROW, WIDE))
    inks = {text: ink for line in drawn_picture(sim, WIDE).lines[-7:] for text, ink in line if text[:1] in ("A", "B")}
    assert {text[0]: ink for text, ink in inks.items()} == {"A": "blue", "B": "rose"}
    time_of_next(sim, "new-view")
    for size in (NARROW, WIDE):
        cells, _ = read_grid(drawn_lines(sim, size))
        assert cells[seq, "r1"][:2] == ["A", "AAA◆"] and cells[seq, "r2"][1].startswith("AAA")
        assert cells[seq, "r3"][0] == "B"
        assert all("□" in cells[seq, name][2] for name in ("r1", "r2", "r3"))


@pytest.mark.integration
def test_the_grid_stays_on_the_oldest_unexecuted_seq():
    sim = demo("pbft", 266926)
    sim.run(until=1.485)
    sim.apply("byzantine r0 equivocator")
    sim.run(until=2.49)
    assert sim.agents[0].last_executed == 5
    assert 4 in {seq for seq, _ in read_grid(drawn_lines(sim, NARROW))[0]}


@pytest.mark.parametrize(("fault", "tails"), [("r2 liar", {"✗"}), ("c-1 two-faced", {"A", "B"}), ("r3 silent", set())])
def test_a_false_or_conflicting_message_has_its_own_arrow(fault, tails):
    sim = launch("pbft", {"clients": 1}, 1, f"at 0s byzantine {fault}")
    time_of_next(sim, "accepts" if fault.startswith("c") else "answered")
    lanes = {line[3:6].strip(): set(line[7:-11]) & set("AB✗") for line in drawn_lines(sim, WIDE) if "┈" in line}
    assert lanes.pop(fault.split()[0]) == tails
    assert not set().union(*lanes.values()) - tails
