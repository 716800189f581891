"""The branch tree of a run, without a simulation."""

import pytest

from app.runs.rewinding import branches
from app.runs.rewinding.branches import ENDLESS, UNKNOWN, BranchTree, Input, Position, SavedCheckpoint
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER
from engine.base.viewdata.panes import KeyEvent
from engine.runtime.checkpoints.encoding import Checkpoint

HEAL = parse("heal", {})
FORK = Position(events=10, now=100, given=1)


def key_events(kinds, first=1):
    return [KeyEvent(index, index, kind, "*", kind, "plain") for index, kind in enumerate(kinds, first)]


def indexes(events):
    return [one.index for one in events]


def saved(index, time=0, branch=1, given=0, base=None):
    return SavedCheckpoint(Checkpoint(index, time, (bytes(100),), is_packed=True, base=base), branch, given)


@pytest.fixture
def tree():
    return BranchTree()


@pytest.fixture
def root(tree):
    return tree.branches[1]


def test_a_new_branch_has_the_inputs_and_key_events_up_to_its_start_and_shows_only_its_own(tree, root):
    root.given += [Input(5, 50, HEAL), Input(10, 100, HEAL)]
    root.key_events, root.scanned = tuple(key_events("abc", first=9)), 20
    branch = tree.add_branch(root, FORK, [])
    assert (branch.given, indexes(branch.key_events), branch.scanned) == (root.given[:1], [9, 10], 10)
    assert tree.view(branch.number, FORK.now).branches[1].key_events == ()


@pytest.mark.parametrize(("start", "parent"), [(FORK, 1), (FORK._replace(now=101), 2), (FORK._replace(given=2), 2)])
def test_the_parent_is_the_ancestor_that_owns_the_position(tree, root, start, parent):
    assert tree.add_branch(tree.add_branch(root, FORK, []), start, []).parent == parent


def test_key_events_that_an_ancestor_finds_later_are_inherited_once(tree, root):
    root.key_events, root.scanned = tuple(key_events("a", first=9)), 9
    child = tree.add_branch(root, FORK, [])
    grandchild = tree.add_branch(child, Position(20, 200, 1), [])
    root.key_events, root.scanned = tuple(key_events("abc", first=9)), 30
    tree.inherit_key_events(grandchild)
    assert (indexes(grandchild.key_events), grandchild.scanned) == ([9, 10], 10)


def test_the_lineage_leaves_out_siblings_and_descendants(tree, root):
    first, second = (tree.add_branch(root, start, []) for start in (FORK, Position(5, 50, 0)))
    assert tree.lineage(first) == {1: FORK, 2: ENDLESS}
    assert tree.lineage(second) == {1: second.start, 3: ENDLESS}
    assert tree.lineage(root) == {1: ENDLESS}


def test_a_branch_uses_its_parents_checkpoints_only_up_to_its_start(tree, root):
    branch = tree.add_branch(root, FORK, [])
    shared, own = saved(10, 100, given=1), saved(15, 150, branch=2, given=2)
    tree.saved += [own, saved(11, 100, given=1), saved(10, 101, given=1), saved(10, 100, given=2), shared]
    assert tree.usable_checkpoints(branch) == [shared, own]
    tree.add_checkpoint(first := saved(0))
    assert tree.usable_checkpoints(branch) == [first, shared, own]


@pytest.mark.parametrize(("has_delta", "kept"), [(False, [0, 50, 100, 101]), (True, [0, 10, 50, 101])])
def test_an_eviction_leaves_the_shortest_gap_and_spares_the_first_the_newest_and_a_base(
    monkeypatch, tree, root, has_delta, kept
):
    monkeypatch.setattr(branches, "BUDGET", 800)
    tree.budget_share, root.events = 0.5, 101
    early = saved(10)
    for one in (saved(0), early, saved(50, base=early.checkpoint if has_delta else None), saved(100), saved(101)):
        tree.add_checkpoint(one)
    assert [one.checkpoint.index for one in tree.saved] == kept


def test_above_the_limit_only_the_most_frequent_kind_of_key_event_is_thinned(monkeypatch, root):
    monkeypatch.setattr(branches, "MAX_KEY_EVENTS", 5)
    root.add_key_events(key_events("aaaab"))
    assert len(root.key_events) == 5
    root.add_key_events(key_events("b", first=6))
    assert indexes(root.key_events) == [2, 4, 5, 6]


@pytest.mark.parametrize(
    ("events", "now", "target"), [(9, 90, (10, 100)), (10, 0, (11, NEVER)), (UNKNOWN, 200, (NEVER, 200))]
)
def test_the_end_of_a_branch_follows_the_last_command_of_a_truncated_recording(root, events, now, target):
    root.events, root.now = 10, 100
    root.given.append(Input(events, now, HEAL))
    assert root.end_seek_target == target


def test_every_second_key_event_of_that_kind_stays_if_other_kinds_lie_between_them(monkeypatch, root):
    monkeypatch.setattr(branches, "MAX_KEY_EVENTS", 5)
    root.add_key_events(key_events("abacaba"))
    assert indexes(root.key_events) == [2, 3, 4, 6, 7]
