"""Find the competing branches of a block tree, and draw the summary below it: their lengths, or recent reorgs."""

import re
from collections.abc import Mapping
from itertools import groupby
from typing import NamedTuple

from engine.base.viewdata.main_view import Chain, ChainBlock, Reorganisation
from widgets.kit.glyphs import OMITTED
from widgets.kit.text import Line, cells, clean, first_fitting, fit, format_count, format_seconds

MAX_MARKS_WIDTH = 16  # of a list of agents
REORG = "↶"
LEADING = " leading"
_MAX_BLOCK_WIDTH = 4  # of one block in a bar
_MIN_BAR_WIDTH = 8  # of the longest bar
_NUMBERED = re.compile(r"(\D*)(\d+)")


class Contender(NamedTuple):
    """A branch that agents follow: its blocks since the fork, oldest first, and the marks of those agents."""

    blocks: tuple[ChainBlock, ...]
    marks: tuple[str, ...]


class Fork(NamedTuple):
    """The height of the last common block, and the branches that follow it. The canonical branch is first."""

    height: int
    contenders: tuple[Contender, ...]


def find_fork(chain: Chain, blocks: Mapping[str, ChainBlock]) -> Fork | None:
    """Return the fork that divides the running agents, or None if all are on the canonical chain or lag on it."""
    marks = {tip.block: tip.marks for tip in chain.tips if tip.is_running}
    paths: list[list[ChainBlock]] = []
    visited: set[str] = set()
    for block in sorted([blocks[tip] for tip in marks if tip in blocks], key=lambda tip: -tip.height):
        path: list[ChainBlock] = []
        ancestor: ChainBlock | None = None if block.id in visited else block
        while ancestor is not None and ancestor.status != "canonical":
            path.append(ancestor)
            ancestor = blocks.get(ancestor.parent)
        if path:
            visited.update([member.id for member in path])
            paths.append(path[::-1])
    if not paths:
        return None
    height = min([path[0].height for path in paths]) - 1
    common = [block.id for block in chain.blocks if block.status == "canonical" and block.height == height]
    canonical = [block for block in chain.blocks if block.status == "canonical" and block.height > height]
    followers = [mark for name in ([block.id for block in canonical] or common) for mark in marks.get(name, ())]
    contenders = [Contender(tuple(canonical), tuple(followers))]
    for path in paths:
        followers = [mark for block in path for mark in marks.get(block.id, ())]
        shared = [block for block in canonical if block.height < path[0].height]
        contenders.append(Contender((*shared, *path), tuple(followers)))
    return Fork(height, tuple(contenders))


def leading_contender(chain: Chain, fork: Fork) -> Contender | None:
    """Return the canonical branch if it has a justified checkpoint, or else the longest one.

    Return None in a tie, and if the longest one is stale, because its blocks were easier.
    """
    if any(block.id in chain.justified for block in fork.contenders[0].blocks):
        return fork.contenders[0]
    first, second, *_ = sorted(fork.contenders, key=lambda contender: -len(contender.blocks))
    return first if len(first.blocks) > len(second.blocks) and first.blocks[-1].status != "stale" else None


def fork_summary(
    chain: Chain, blocks: Mapping[str, ChainBlock], fork: Fork | None, width: int, height: int
) -> list[Line]:
    """Draw a bar of each branch's blocks since `fork` or, without a fork, the recent reorgs."""
    hidden = len(fork.contenders if fork else recent_reorgs(chain)) - height
    more = f"  {OMITTED} {format_count(hidden)} more" if hidden > 0 else ""
    if fork is None:
        lines = _reorg_lines(chain, blocks, width - len(more), max(0, height))
    else:
        lines = _length_bars(chain, fork, width - len(more), height) if height > 1 else []
    if lines and more:
        lines[-1].append((more, "dim"))
    return lines


def _length_bars(chain: Chain, fork: Fork, width: int, height: int) -> list[Line]:
    """Draw a bar per branch. A word marks the leading one."""
    leader = leading_contender(chain, fork)
    lengths = [len(contender.blocks) for contender in fork.contenders]
    longest = max(lengths)
    names = [name_agents(chain, contender.marks) if contender.marks else "" for contender in fork.contenders]
    name_width = max([cells(name) for name in names]) + 1
    room = min(width - name_width - 2 - len(str(longest)) - len(LEADING), _MAX_BLOCK_WIDTH * longest)
    if room < _MIN_BAR_WIDTH:
        return []
    lines: list[Line] = []
    for index in sorted(range(len(names)), key=lambda index: -lengths[index])[:height]:
        leads = fork.contenders[index] is leader
        ink = "title!" if leads else "plain"
        bar = _draw_branch_bar(fork.contenders[index].blocks, room / longest)
        lines.append(
            [
                (fit(names[index], name_width), ink),
                *bar,
                (f" +{lengths[index]}", ink),
                (LEADING * leads, "accent!"),
            ]
        )
    return lines


def _draw_branch_bar(blocks: tuple[ChainBlock, ...], block_width: float) -> Line:
    """Draw `blocks` in `block_width` cells each. Merge consecutive blocks of one miner if their marks do not fit."""
    bar: Line = []
    block_count = 0
    for _, group in groupby(blocks, lambda block: block.id if cells(block.mark) + 1 <= block_width else block.maker):
        first, *others = group
        start = round(block_count * block_width)
        block_count += 1 + len(others)
        room = round(block_count * block_width) - start
        mark = clean(first.mark)
        bar.append((fit(mark if cells(mark) < room else "", room, "center"), block_ink(first)))
    return bar


def recent_reorgs(chain: Chain) -> list[Reorganisation]:
    """Return the reorgs whose reverted blocks the tree still marks, oldest first."""
    return [reorg for reorg in chain.reorganisations if reorg.is_recent]


def _reorg_lines(chain: Chain, blocks: Mapping[str, ChainBlock], width: int, height: int) -> list[Line]:
    """List the recent reorgs, the latest first."""
    lines: list[Line] = []
    for reorg in recent_reorgs(chain)[::-1][:height]:
        ends = [clean(blocks[tip].label if tip in blocks else tip[:4]) for tip in (reorg.left, reorg.joined)]
        time = f"{format_seconds(reorg.time, 1):>7} s "
        reverted = reverted_text(reorg)
        subject = f"reorg on {reorg_agents(chain, reorg)}"
        room = width - cells(time) - 2 - cells(reverted)
        detail = first_fitting((f"{subject}, {ends[0]} → {ends[1]}: ", f"{subject}: "), room, "")
        lines.append([(time, "dim"), (f"{REORG} ", "bad"), (detail, "dim"), (reverted, "plain")])
    return lines


def reverted_text(reorg: Reorganisation) -> str:
    """Describe the depth of a reorg, as in `2 blocks reverted`."""
    return "1 block reverted" if reorg.depth == 1 else f"{format_count(reorg.depth)} blocks reverted"


def reorg_agents(chain: Chain, reorg: Reorganisation) -> str:
    """Name the agents that switched branches in a reorg."""
    return name_agents(chain, marks_of(chain, reorg.agents))


def marks_of(chain: Chain, agents: tuple[int, ...]) -> tuple[str, ...]:
    """Return the marks of `agents`, with "?" for one that has no tip."""
    mark_of = {agent: mark for tip in chain.tips for agent, mark in zip(tip.agents, tip.marks, strict=False)}
    return tuple([mark_of.get(agent, "?") for agent in agents])


def name_agents(chain: Chain, marks: tuple[str, ...]) -> str:
    """Name agents by their marks, after their role where the marks are numbers: `miners 1–4,7`, `miner 3 and v1`."""
    numbers = tuple([mark for mark in marks if mark.isdecimal()])
    others = tuple([mark for mark in marks if not mark.isdecimal()])
    if not numbers:
        return format_marks(marks)
    role = (chain.role or "agent") + "s" * (len(numbers) > 1)
    text = format_marks(numbers)
    named = f"{len(numbers)} {role}" if text.startswith("×") else f"{role} {text}"
    return f"{named} and {format_marks(others)}" if others else named


def block_ink(block: ChainBlock) -> str:
    """Return the ink of a block on a followed branch: reversed text in its miner's colour."""
    return f"@{block.maker}~1!/reverse" if block.maker >= 0 else "dim!/reverse"


def format_marks(marks: tuple[str, ...], max_width: int = MAX_MARKS_WIDTH) -> str:
    """List marks briefly, as in `1,2,5–7`, or count them if that takes more than `max_width` cells."""
    runs: list[list[tuple[str, int]]] = []
    numbered = [match for mark in marks if (match := _NUMBERED.fullmatch(mark))]
    for prefix, number in sorted([(clean(match[1]), int(match[2])) for match in numbered]):
        if runs and runs[-1][-1] == (prefix, number - 1):
            runs[-1].append((prefix, number))
        else:
            runs.append([(prefix, number)])
    spans = []
    for run in runs:
        names = [f"{prefix}{number}" for prefix, number in run]
        spans += [f"{names[0]}–{names[-1]}"] if len(run) > 2 else names
    text = ",".join([*spans, *[clean(mark) for mark in marks if not _NUMBERED.fullmatch(mark)]])
    return text if cells(text) <= max_width else f"×{len(marks)}"
