"""The views of PBFT: vote matrix, sequence diagram, chain, details, agent rows, metrics and events."""

import re
from itertools import pairwise
from typing import Any

import pytest

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Chain, PhaseGrid, PhaseRow
from engine.declarations.stories import obstacle_of
from engine.runtime.events import MESSAGE
from engine.runtime.trace.value_text import ValueFormatter
from engine.simulation import Simulation
from engine.views.framing import Framer
from engine.views.parts.replicated import SHOWN_HEIGHTS, chain_view
from scenarios.launch import launch
from scenarios.pbft.protocol.log import Slot
from scenarios.pbft.protocol.messages import Reply, StoredCheckpoint
from scenarios.pbft.queries import cluster
from scenarios.pbft.screen import views as pbft_views
from widgets.main_view.layout import compose

pytestmark = pytest.mark.usefixtures("few_samples")


def play(until: float, seed: int = 1, script: str = "", **params: Any) -> Simulation:
    sim = launch("pbft", params, seed, script, record=True)
    sim.run(until=until)
    return sim


def event_lines(sim: Simulation) -> list[str]:
    return [line.text for line in Framer(sim).event_lines()]


def row(sim: Simulation, name: str) -> PhaseRow:
    return next(one for one in pbft_views.vote_matrix(sim).rows if one.name == name)


def parts(sim: Simulation) -> tuple[PhaseGrid, Chain]:
    return pbft_views.vote_matrix(sim), chain_view(sim, cluster.replica_group(sim))


def is_consistent(chain: Chain) -> bool:
    """Return whether blocks are sorted by height, and all tips and parents above the lowest height are shown."""
    heights = {block.id: block.height for block in chain.blocks}
    lowest = min(heights.values(), default=0)
    return (
        all(block.height == lowest or heights.get(block.parent) == block.height - 1 for block in chain.blocks)
        and all(one.height <= other.height for one, other in pairwise(chain.blocks))
        and all(tip.block in heights for tip in chain.tips)
    )


# --- vote matrix ------------------------------------------------------------------------------------


def test_cells_fill_and_never_empty_within_a_view() -> None:
    sim = launch("pbft", {"requests": 3, "checkpoint_interval": 0}, 2)
    before: dict[tuple[str, str, int], int] = {}
    while sim.step():
        grid = pbft_views.vote_matrix(sim)
        for one in grid.rows:
            for request, cells in zip(grid.requests, one.cells, strict=True):
                assert len(cells) == len(grid.phases)
                for phase, cell in enumerate(cells):
                    if cell is not None:
                        assert 0 <= cell.have <= cell.need
                        key = (one.name, request, phase)
                        assert cell.have >= before.get(key, 0)
                        before[key] = cell.have
        if sim.over:
            break
    assert before["r1", "seq 3", 0] == before["r1", "seq 3", 3] == 1
    assert before["r1", "seq 3", 1] == before["r1", "seq 3", 2] == 3


@pytest.mark.integration
def test_a_batch_executed_by_votes_shows_full_certificates_in_any_view() -> None:
    sim = play(3.5, script="at 3s crash r0", requests=40)
    seen = set()
    while sim.now < 8 * SECOND:
        sim.run(events=10)
        for one in pbft_views.vote_matrix(sim).rows:
            seen.add(one.note[:5])
            for _, *votes, executed in one.cells:
                if executed is not None and executed.have:
                    assert all(cell is None or cell.have == cell.need for cell in votes)
    assert "→ vie" in seen


@pytest.mark.integration
def test_the_primary_is_crowned_and_a_view_change_is_seen() -> None:
    sim = play(3.5, script="at 3s crash r0", requests=40)
    grid, _ = parts(sim)
    assert [one.crowned for one in grid.rows] == [True, False, False, False]
    assert "View 0, primary r0" in grid.title and not grid.banner
    assert row(sim, "r0").note == "down"
    while not (banner := pbft_views.vote_matrix(sim).banner):
        assert sim.step()
    assert banner == "view 0 → 1: its primary r1 needs 3 votes"
    assert any(one.note.startswith("→ view 1, ") for one in pbft_views.vote_matrix(sim).rows)
    sim.run(until=6)
    grid, _ = parts(sim)
    assert [one.crowned for one in grid.rows] == [False, True, False, False], "r0 is down, and was replaced"
    assert [sim.scenario.node_style(sim, sim.agents[one])[1] for one in (0, 1)] == ["", "♛"]
    assert "View 1, primary r1" in grid.title and not grid.banner


@pytest.mark.parametrize(("size", "has_diagram"), [((78, 12), False), ((118, 18), True), ((198, 30), True)])
@pytest.mark.parametrize("script", ["", "at 1s crash r0", "at 1s partition r0,r1 | *"])
def test_the_view_and_its_zoomed_form_have_the_committed_chain(
    script: str, size: tuple[int, int], has_diagram: bool
) -> None:
    view = Framer(play(2.2, script=script)).main_view()
    unzoomed = "".join(text for line in compose(view.parts, *size).lines for text, _ in line)
    assert "committed" in unzoomed and "REQUEST" in unzoomed and "Sequence diagram" not in unzoomed
    picture = compose(view.zoomed().parts, *size)
    lines = ["".join(text for text, _ in line) for line in picture.lines]
    assert "Committed chain" in lines[0].partition(" │ ")[2]
    cut = "" if has_diagram else "?"  # a small pane may cut the names beside the chain
    assert any(re.search(f"pre-prep(are){cut} +prepare +commit +exec(ute){cut}", line) for line in lines)
    assert any("Sequence diagram" in line for line in lines) is has_diagram
    assert {"r0", "r1", "r2", "r3"} <= {line.split()[0] for line in lines[:12] if line.strip()}


@pytest.mark.integration
def test_the_current_view_is_kept_when_all_replicas_crash() -> None:
    sim = play(12, script="at 3s crash r0\nat 8s crash r*")
    metrics = sim.metrics()
    assert (metrics["view"], metrics["view_changes"], metrics["checkpoint_height"]) == (1, 1, 10)
    assert "View 1, primary r1" in pbft_views.vote_matrix(sim).title
    sim.apply("restart primary")
    assert [sim.lifecycle.is_alive(one) for one in range(4)] == [False, True, False, False]


def test_mismatched_votes_are_shown() -> None:
    sim = play(5, script="at 1s byzantine r2 liar")
    wrong = [cell.wrong for one in pbft_views.vote_matrix(sim).rows for cells in one.cells for cell in cells if cell]
    assert sum(wrong) > 0


def test_a_partitioned_replica_shows_empty_cells() -> None:
    sim = play(8, script="at 1s partition r3 | r0,r1,r2,c-1,c-2")
    assert all(cells == (None,) * 4 for cells in row(sim, "r3").cells)


# --- sequence diagram -------------------------------------------------------------------------------


def test_a_request_takes_five_steps_and_a_reply_lists_its_causes() -> None:
    sim = play(1.2, 7)
    part = pbft_views.sequence_diagram(sim)
    assert [lane.name for lane in part.lanes] == ["c-1", "c-2", "r0", "r1", "r2", "r3"]
    assert [lane.name for lane in part.lanes if lane.leads] == ["r0"]
    assert {one.kind for one in part.passages} == {"request", "pre-prepare", "prepare", "commit", "reply"}
    reply = next(one for one in part.passages if one.kind == "reply" and one.fate == "arrived")
    words = sim.scenario.detail(sim, f"message {reply.number}")
    assert words is not None
    assert words.title == f"REPLY {sim.names[reply.source]} → {sim.names[reply.target]}"
    steps = [line.split()[0] for line, _ in words.lines if ", sent at" in line]
    assert steps == ["COMMIT", "PREPARE", "PRE-PREPARE", "REQUEST"]


def test_a_view_change_is_marked_on_the_lanes() -> None:
    sim = play(5.3, 7, "at 3s crash r0", requests=40)
    part = pbft_views.sequence_diagram(sim)
    assert {(mark.glyph, sim.names[mark.agent]) for mark in part.marks} >= {("△", "r1"), ("△", "r2"), ("♛", "r1")}
    lanes = {lane.name: lane for lane in part.lanes}
    assert (lanes["r0"].down, lanes["r0"].note, lanes["r1"].leads, lanes["r1"].note) == (
        3 * SECOND,
        "down",
        True,
        "",
    )


def test_the_diagram_shows_a_partitions_sides_and_start() -> None:
    sim = play(5, 7, "at 4s partition r0,r1,c-1 | r2,r3,c-2")
    part = pbft_views.sequence_diagram(sim)
    sides = {lane.name: lane.group for lane in part.lanes}
    assert sides["c-1"] == sides["r0"] == sides["r1"] != sides["c-2"] == sides["r2"] == sides["r3"]
    assert part.cut == 4 * SECOND
    sim.apply("heal")
    assert pbft_views.sequence_diagram(sim).cut == -1


def test_pending_requests_come_before_completed_ones() -> None:
    sim = play(4.9, 7, "at 3s crash r0", requests=40)
    waiting, *rest = pbft_views.latency_bars(sim).rows
    assert waiting.name == "c-1 request 6" and waiting.text.endswith(" s …")
    assert waiting.value == max([row.value for row in rest] + [waiting.value])
    assert [row.grows for row in (waiting, *rest)] == [True] * 2 + [False] * 8


# --- the chain ------------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize(
    "script",
    ["", "at 3s crash r0\nat 9s restart r0", "at 2s crash r3\nat 14s restart r3", "at 2s byzantine r0,r1 colluder"],
)
def test_the_chain_is_consistent_at_any_time(script: str) -> None:
    sim = launch("pbft", {"requests": 60, "checkpoint_interval": 5}, 3, script)
    for second in range(1, 25):
        sim.run(until=second)
        _, chain = parts(sim)
        assert is_consistent(chain)
        assert chain.final == cluster.replica_group(sim).highest_final_seq


@pytest.mark.integration
def test_the_chain_grows_without_forks() -> None:
    sim = play(20, requests=30)
    _, chain = parts(sim)
    assert [block.height for block in chain.blocks] == list(range(31))
    assert {block.status for block in chain.blocks} == {"canonical"}
    assert len(chain.tips) == 1 and chain.tips[0].marks == ("r0", "r1", "r2", "r3")
    assert chain.final == 30


@pytest.mark.integration
def test_a_fork_is_shown_when_agreement_is_violated() -> None:
    sim = play(8, script="at 2s byzantine r0,r1 colluder")
    _, chain = parts(sim)
    stale = [block for block in chain.blocks if block.status == "stale"]
    assert stale and all("agreement violated" in block.note for block in stale)
    assert chain in pbft_views.main_view(sim).parts


@pytest.mark.integration
def test_a_long_chain_shows_its_latest_part_only() -> None:
    sim = launch("pbft", {"requests": 700, "rate": 50, "clients": 4, "authentication": "none"}, 1)
    sim.finish()
    _, chain = parts(sim)
    assert len(chain.blocks) == SHOWN_HEIGHTS
    assert chain.blocks[-1].height == 700
    assert is_consistent(chain)


# --- details --------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def normal_run() -> Simulation:
    """A finished run without faults. Tests must not change it."""
    return play(10)


@pytest.mark.integration
def test_details_of_a_block_and_of_a_sequence_number(normal_run: Simulation) -> None:
    sim = normal_run
    _, chain = parts(sim)
    block = chain.blocks[3]
    for key in (block.id, block.label):
        words = sim.scenario.detail(sim, key)
        assert words is not None and words.title == f"block {block.id}"
        text = "\n".join(line for line, _ in words.lines)
        assert "seq 3" in text and block.parent in text and "final" in text and " to c-" in text and "r2 at" in text
    words = sim.scenario.detail(sim, "seq 3")
    assert words is not None
    assert words.lines[0][0] == f"block {block.id}"
    assert sum("executed at" in line for line, _ in words.lines) == 4


def test_details_of_a_sequence_number_in_progress() -> None:
    sim = launch("pbft", {"requests": 1, "clients": 1}, 1)
    while not any(slot.pre_prepare for one in cluster.replicas(sim)[1:] for slot in one.log.values()):
        assert sim.step()
    words = sim.scenario.detail(sim, "seq 1")
    assert words is not None
    assert any("prepare 2 of 3" in line for line, _ in words.lines)


@pytest.mark.parametrize("key", ["", "seq", "seq 99", "seq x", "ffffffffffffffff", "a", "block 7"])
def test_unknown_keys_have_no_details(key: str) -> None:
    assert play(3).scenario.detail(play(3), key) is None


# --- rows and metrics -------------------------------------------------------------------------------


def test_every_agent_has_a_row_and_a_node_style() -> None:
    sim = play(6, script="at 2s crash r0\nat 3s join replica\nat 3s join client")
    for agent in sim.agents:
        found = sim.scenario.agent_row(sim, agent)
        assert found is not None
        assert len(found.cells) == len(sim.scenario.columns)
        tone, label = sim.scenario.node_style(sim, agent)
        assert tone and len(label) <= 2
    states = {agent.name: sim.scenario.agent_row(sim, agent).state for agent in sim.agents}  # type: ignore[union-attr]
    assert states["r1"] == "primary" and states["r2"] == "backup"
    assert "non-member" in states.values()


NORMAL = {"messages_per_request": "24", "messages_per_request_total": "29", "commit_latency_p50": "about 0.25"}
VIEW_CHANGE = {"view_change_messages": "9", "new_view_messages": "3"}


def theories(sim: Simulation) -> dict[str, str]:
    return {one.name: one.theory for one in sim.scenario.metric_views(sim) if one.theory}


def helps(sim: Simulation) -> dict[str, str]:
    return {one.name: one.help for one in sim.scenario.metric_views(sim)}


@pytest.mark.integration
def test_metrics_show_theoretical_values() -> None:
    sim = play(20, script="at 2s pay c-1 c-2 3\nat 3s join client")
    assert theories(sim) == NORMAL
    views = {one.name: one for one in sim.scenario.metric_views(sim)}
    assert len(views["throughput"].series) > 10


@pytest.mark.integration
def test_a_primary_crash_shows_the_view_change_theory() -> None:
    sim = play(20, script="at 3s crash r0")
    assert theories(sim) == VIEW_CHANGE
    assert helps(sim)["commit_latency_p50"].endswith("; no theory: crash since 3s")
    again = play(60, requests=0, script="at 3s crash r0\nat 12s restart r0\nat 30s crash r1")
    assert theories(again) == {"view_change_messages": "18", "new_view_messages": "6"}
    metrics = again.metrics()
    assert (metrics["view_change_messages"], metrics["new_view_messages"]) == (18, 6)


@pytest.mark.integration
@pytest.mark.parametrize(
    "command",
    [
        "latency 200ms",
        "loss 5%",
        "crash r3",
        "partition r3 | r0,r1,r2",
        "byzantine r0 slow",
        "skew r1 +10%",
        "freeze r2",
    ],
)
def test_a_fault_withdraws_the_theory_and_gives_its_time(command: str) -> None:
    sim = play(4, script=f"at 3s {command}", requests=0)
    assert not theories(sim).keys() & NORMAL.keys()
    verb = command.split()[0]
    assert all(f"no theory: {verb} since 3s" in helps(sim)[name] for name in NORMAL)
    sim.apply("crash r0")
    sim.run(until=12)
    assert not theories(sim), "the primary's crash is not the only fault"


@pytest.mark.integration
def test_there_is_no_theory_with_batching_or_loss() -> None:
    assert not theories(play(5, batch=4))
    assert not theories(play(5, loss=0.05))


@pytest.mark.integration
def test_a_primary_that_restarts_in_time_also_sends_a_view_change() -> None:
    script = "at 2s crash r0\nat 7s restart r0"
    sim = play(12, requests=20, clients=1, rate=5, timeout=3, script=script)
    assert (sim.metrics()["view"], sim.metrics()["view_change_messages"]) == (1, 12)
    assert not theories(sim)


@pytest.mark.integration
def test_total_messages_match_theory_despite_retransmitted_requests() -> None:
    params: dict[str, Any] = {
        "clients": 12,
        "rate": 5,
        "timeout": 0.4,
        "latency_model": "lognormal",
        "authentication": "none",
    }
    sim = play(60, 38, f=2, checkpoint_interval=0, **params)
    replies = [event[MESSAGE] for event in sim.trace.ring if event and isinstance(event[MESSAGE], Reply)]
    assert len(set(replies)) < len(replies), "some are retransmitted"
    assert sim.metrics()["messages_per_request_total"] == float(theories(sim)["messages_per_request_total"]) == 92


HEAVY_LOAD: dict[str, Any] = {
    "clients": 40,
    "rate": 5,
    "requests": 200,
    "authentication": "none",
    "latency_model": "uniform",
}


@pytest.mark.integration
def test_there_is_no_theory_when_the_load_exceeds_the_watermarks() -> None:
    load = HEAVY_LOAD | {"requests": 80}
    counts = {name: value for name, value in NORMAL.items() if name != "commit_latency_p50"}  # requests queue
    assert theories(play(60, **load, checkpoint_interval=100)) == counts
    sim = play(60, **load, checkpoint_interval=1)
    assert sim.metrics()["commit_latency_p50"] > 0.3
    assert not theories(sim)


@pytest.mark.integration
def test_each_request_counts_once_despite_state_transfers() -> None:
    sim = play(60, 2, **HEAVY_LOAD, checkpoint_interval=10)
    assert sim.metrics()["state_transfers"] > 1
    assert sim.metrics()["committed"] == sim.meters.value("ordered") == 200


@pytest.mark.integration
@pytest.mark.parametrize("latency", [0.25, 0.6, 3.0])
@pytest.mark.parametrize("model", ["constant", "uniform", "lognormal"])
def test_without_a_fault_every_request_is_answered_in_time_whatever_the_latency(latency: float, model: str) -> None:
    for seed in range(4):
        sim = launch("pbft", {"requests": 12, "latency": latency, "latency_model": model}, seed)
        while not sim.over:
            sim.run(until=sim.seconds + latency)
            assert [one["detail"] for one in sim.invariants() if not one["holds"]] == []
        assert sim.metrics()["view"] == 0


@pytest.mark.integration
def test_the_matrix_shows_only_votes_that_a_replica_received() -> None:
    params = {"requests": 0, "rate": 2, "checkpoint_interval": 5}
    sim = launch("pbft", params, 1, "at 2s crash r3\nat 14s restart r3")
    drawn = []
    while sim.seconds < 18:
        sim.run(events=20)
        r3 = cluster.replicas(sim)[3]
        by_votes = {one.block.seq for one in r3.chain if one.by_votes}
        for number, cells in zip(pbft_views.vote_matrix(sim).requests, row(sim, "r3").cells, strict=True):
            seq, commits = int(number.split()[1]), cells[2]
            slot = r3.log.get(seq)
            if r3.last_executed >= seq and slot is None and seq not in by_votes:
                drawn.append(cells)
            if commits is not None and commits.have == commits.need:
                assert seq in by_votes or (slot is not None and (slot.committed or slot.pre_prepare is None))
    assert drawn and all(cells[:3] == (None, None, None) and cells[3] is not None for cells in drawn)


@pytest.mark.integration
def test_a_frame_can_be_built_at_any_time() -> None:
    sim = launch("pbft", {"f": 2, "requests": 30}, 4, "at 2s crash r0,r1\nat 6s restart *\nat 8s leave r6")
    framer = Framer(sim)
    framer.frame()
    for _ in range(40):
        sim.run(events=60)
        frame = framer.frame()
        assert frame.main_view is not None and len(frame.main_view.zoomed().parts) == 4
    for agent in sim.present():
        assert framer.inspect(agent).row.name == sim.names[agent]


# --- events -----------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def crashed_primary() -> Simulation:
    """A finished run with a view change. Tests must not change it."""
    return play(20, script="at 3s crash r0\nat 12s restart r0", requests=40)


@pytest.mark.integration
def test_events_describe_a_primary_crash(crashed_primary: Simulation) -> None:
    sim = crashed_primary
    events = "\n".join(event_lines(sim))
    for words in (
        "Seq 1 executed by a quorum: transfer ",
        "resends it to all replicas",
        "timed out waiting for r0 and requests a view change to view 1 (primary r1)",
        "r1 has the view-changes of 3 replicas for view 1",
        "View 1 started with primary r1",
        "completed after",
        "Checkpoint 10 is stable",
        "State transfer: r0 fetched checkpoint",
    ):
        assert words in events


@pytest.mark.integration
def test_events_describe_byzantine_behaviour() -> None:
    assert any(
        "two different pre-prepares" in line for line in event_lines(play(6, script="at 2s byzantine r0 equivocator"))
    )
    assert any(
        "two different requests with timestamp" in line
        for line in event_lines(play(6, script="at 2s byzantine c-1 two-faced"))
    )
    assert any("rejected a" in line for line in event_lines(play(6, script="at 2s byzantine r3 forger")))
    assert any("refused" in line for line in event_lines(play(4, script="at 1s pay c-1 c-2 99999")))


@pytest.mark.integration
def test_event_lines_are_short() -> None:
    sim = play(30, script="at 3s crash r0\nat 9s restart r0\nat 11s byzantine r1 liar")
    assert max(map(len, event_lines(sim))) < 140


def key_events(sim: Simulation) -> list[tuple[str, str, str]]:
    found = [sim.scenario.key_event(sim, note) for note in sim.trace.notes]
    return [(mark.kind, mark.glyph, mark.text) for mark in found if mark is not None]


@pytest.mark.integration
def test_key_events_of_a_view_change(crashed_primary: Simulation) -> None:
    sim = crashed_primary
    assert key_events(sim) == [
        ("executed", "✓", "seq 1 executed"),
        ("view change", "↻", "r3 starts view change to 1"),
        ("new view", "♛", "view 1, primary r1"),
        ("executed", "✓", "seq 10 executed"),
        ("executed", "✓", "seq 20 executed"),
        ("state transfer", "↥", "state transfer to r0, seq 20"),
    ]


@pytest.mark.integration
def test_equivocation_is_a_key_event_once_per_view() -> None:
    sim = play(20, script="at 2s byzantine r0,r1 colluder", requests=40)
    views = [note.data["view"] for note in sim.trace.notes if note.kind == "equivocates"]
    assert [kind for kind, _, _ in key_events(sim)].count("equivocation") == len(set(views)) >= 1
    sim = play(20, script="at 1s byzantine c-1 two-faced", requests=40)
    assert sum(note.kind == "two-faced" for note in sim.trace.notes) > 1
    assert [kind for kind, _, _ in key_events(sim)].count("client equivocation") == 1


@pytest.mark.integration
def test_a_crashed_client_is_shown_as_down() -> None:
    sim = play(8, script="at 2s crash c-2")
    assert cluster.clients(sim)[1].pending
    assert [lane.note for lane in pbft_views.sequence_diagram(sim).lanes if lane.name == "c-2"] == ["down"]


@pytest.mark.integration
def test_requests_without_a_bar_are_counted(normal_run: Simulation) -> None:
    sim = normal_run
    bars = pbft_views.latency_bars(sim)
    assert len(bars.rows) < len(bars.rows) + bars.others == sim.metrics()["requests"]


@pytest.mark.integration
@pytest.mark.parametrize("fault", ["partition r0,r1 | r2,r3", "loss 100% * > r1\nat 3s crash r0"])
def test_only_the_view_changes_that_reach_the_new_primary_count(fault: str) -> None:
    sim = launch("pbft", {"requests": 0}, 3, f"at 3s {fault}", record=True)
    primary = cluster.replicas(sim)[1]
    while sim.seconds < 6:
        sim.step()
        held = cluster.held_view_changes(primary, 1)
        assert held < 3
        texts = obstacle.texts() if (obstacle := obstacle_of(sim)) else ()
        assert all(f"{held} of 3 votes" in text for text in texts if text.startswith("View change to 1"))
        assert "of 3" not in pbft_views.vote_matrix(sim).banner  # each row has its own count
    assert sim.meters.value("view-changes for 1") >= 2
    assert not [line for line in event_lines(sim) if "view 1: a quorum" in line]


def test_a_view_change_to_a_crashed_primary_has_no_votes() -> None:
    sim = launch("pbft", {"f": 2, "requests": 0}, 1, "at 0s crash r0,r1", record=True)
    while not (banner := pbft_views.vote_matrix(sim).banner):
        assert sim.step()
    assert banner == "view 0 → 1: its primary r1 is down"
    assert obstacle_of(sim).texts()[0].startswith("Next primary r1 is down · ")


@pytest.mark.parametrize("word", ["waited", "wait", "waits"])
def test_a_client_shows_how_long_it_has_waited_and_former_selectors_match(word: str) -> None:
    sim = play(0.6, script=f"crash r0\nat 0.5s freeze state:{word}")
    client = sim.agent(sim.ids["c-1"])
    assert re.fullmatch(r"waited \d+ms", sim.scenario.agent_row(sim, client).state)
    assert sim.health(client.id) == "frozen"


@pytest.mark.integration
@pytest.mark.parametrize(("fault", "note"), [("partition r2 | *", "cut off"), ("freeze r2", "frozen")])
def test_the_vote_matrix_says_why_a_replica_receives_no_votes(fault: str, note: str) -> None:
    sim = play(0.5, script=f"at 0.1s {fault}")
    grid = next(part for part in sim.scenario.stage(sim).parts if isinstance(part, PhaseGrid))
    assert [row.note for row in grid.rows] == ["", "", note, ""]


def test_an_empty_log_entry_and_a_stored_checkpoint_are_summarized_in_one_line() -> None:
    text, digest = ValueFormatter(()).text, bytes(range(32))
    assert text(Slot()) == "no pre-prepare"
    assert text(StoredCheckpoint(1_000, digest)) == f"seq 1,000, state digest {text(digest)}"
