"""The block tree: placement, folding and labels."""

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from engine.base.viewdata.main_view import BlockStatus, Chain, ChainBlock, ChainSide, Tip, Words
from tests.support.chains import chain, line, main, reorganised
from tests.support.drawn_tree import DrawnTree
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT, Viewport
from widgets.main_view.kinds.chain.forks import find_fork, fork_summary, format_marks, name_agents
from widgets.main_view.kinds.chain.order import OrderedTree
from widgets.main_view.kinds.chain.view import draw, natural_width
from widgets.main_view.layout import compose


def texts(view: Chain, width: int = 100, height: int = 20, viewport: Viewport = DEFAULT_VIEWPORT) -> list[str]:
    return text_lines(draw(view, width, height, viewport))


def inks(view: Chain, word: str, viewport: Viewport = DEFAULT_VIEWPORT) -> set[str]:
    return {ink for row in draw(view, 100, 20, viewport).lines for text, ink in row if word in text}


def row_of(view: Chain, word: str, viewport: Viewport = DEFAULT_VIEWPORT) -> str:
    """Return the first line below the legend that contains `word`."""
    return next(row for row in texts(view, viewport=viewport)[1:] if word in row)


def drawn(view: Chain, width: int = 100, height: int = 20) -> DrawnTree:
    return DrawnTree(draw(view, width, height), {block.id for block in view.blocks})


def rows(view: Chain) -> dict[str, int]:
    return {key: tile.y for key, tile in drawn(view).tiles.items()}


def on_side(side: int, blocks: list[ChainBlock]) -> list[ChainBlock]:
    return [replace(block, side=side) for block in blocks]


def sides(*agents: tuple[int, ...]) -> tuple[ChainSide, ...]:
    return tuple(ChainSide(side, label) for side, label in zip(agents, "ABC", strict=False))


# Placement


def test_a_chain_without_forks_is_a_row_of_tiles_with_its_tip() -> None:
    view = chain(main(4), tips={"m3": (0, 1, 2)})
    assert texts(view)[1:4] == [
        "  #0    #1    #2    #3",
        "  by 1━━by 1━━by 1━━by 1 ◀ agents 1–3",
        "  m0    m1    m2    m3",
    ]
    assert inks(view, "by 1") - {"dim", "dim!/reverse"} == {"@0~1!/reverse"}  # without the legend


def test_a_branch_starts_at_its_fork_and_both_tips_show_their_length() -> None:
    view = chain(main(5), line("m1", 2, "s2 s3", "stale", 3), tips={"m4": (0, 1), "s3": (3,)})
    assert texts(view)[2:7] == [
        "  by 1━━by 1┳━by 1━━by 1━━by 1 ◀ agents 1,2 leading",
        "  m0    m1  ┃ m2    m3    m4     +3 since the fork",
        "            ┃",
        "            ┗━by 4━━by 4 ◀ agent 4",
        "              s2    s3     +2 since the fork",
    ]


def test_an_abandoned_branch_has_shaded_tiles() -> None:
    view = chain(main(5), line("m1", 2, "s2 s3", "stale", 3), tips={"m4": (0, 1, 3)})
    assert row_of(view, "░").endswith("┗━░by4━━░by4")
    assert inks(view, "░by4━") == set()
    assert inks(view, "░by4") == {"@3~2"}


def test_a_later_fork_is_nearer_to_the_chain_so_that_no_link_crosses_it() -> None:
    view = chain(main(5), line("m0", 1, "a1 a2 a3", "stale", 1), line("m1", 2, "b2", "stale", 2))
    assert texts(view)[2:9:3] == [
        "  by 1┳━by 1┳━by 1━━by 1━━by 1",
        "      ┃     ┗━░by3",
        "      ┗━░by2━━░by2━━░by2",
    ]


def test_a_branch_may_leave_another_branch() -> None:
    view = chain(main(5), line("m0", 1, "a1 a2", "stale", 1), line("a1", 2, "b2", "stale", 2))
    assert texts(view)[5:9:3] == ["      ┗━░by2┳━░by2", "            ┗━░by3"]


def test_a_lane_is_reused_after_its_branch_ends() -> None:
    row = rows(chain(main(12), line("m0", 1, "a", "stale"), line("m7", 8, "b", "stale")))
    assert row["a"] == row["b"] > row["m0"]


def test_a_change_of_the_lead_moves_its_label_and_not_the_rows() -> None:
    def race(first: BlockStatus, second: BlockStatus, second_ids: str) -> Chain:
        branches = line("m1", 2, "a2 a3", first, 1), line("m1", 2, second_ids, second, 2)
        return chain(main(2), *branches, tips={"a3": (1,), second_ids[-2:]: (2,)})

    before, after = race("canonical", "stale", "b2"), race("stale", "canonical", "b2 b3 b4")
    assert rows(before).items() <= rows(after).items()
    assert "◀ agent 2 leading" in row_of(before, "leading") and "◀ agent 3 leading" in row_of(after, "leading")
    assert inks(before, "a3") == inks(after, "a3") == {"plain/@1~1"}


def test_the_winner_moves_up_only_when_its_reorg_is_old() -> None:
    view = chain(main(2), line("m1", 2, "a2", "stale"), line("m1", 2, "b2 b3"), tips={"b3": (0, 1)})
    [reorg] = reorganised("a2", "b3", 1, 0)
    recent, old = (rows(replace(view, reorganisations=(replace(reorg, age=age),))) for age in (2, 3))
    assert recent["m1"] == recent["a2"] < recent["b2"]
    assert old["m1"] == old["b2"] < old["a2"]


def test_an_attackers_branch_stays_below_when_it_is_published() -> None:
    def race(status: BlockStatus, honest: BlockStatus) -> Chain:
        private = [replace(block, by_attacker=True) for block in line("m1", 2, "p2 p3", status, 2)]
        return chain(main(2), private, line("m1", 2, "h2", honest), tips={"h2": (0,), "p3": (2,)})

    withheld, published = rows(race("hidden", "canonical")), rows(race("canonical", "stale"))
    assert withheld == published and withheld["p2"] > withheld["h2"]


def test_a_withheld_branch_is_dotted_and_has_a_note() -> None:
    view = chain(main(4), line("m2", 3, "h3 h4", "hidden", 2), tips={"h4": (2,)}, hidden_note="1 ahead")
    assert row_of(view, "▒").strip() == "┗┅▒by3┅┅▒by3 ◀ agent 3 leading"
    assert texts(view)[0].startswith("chain  ▒ 1 ahead")
    assert inks(view, "▒by3") == {"warn!"}


@pytest.mark.parametrize(("status", "edge"), [("stale", "░"), ("hidden", "▒"), ("invalid", "✕"), ("orphan", "◌")])
def test_each_block_status_has_its_own_glyph(status: BlockStatus, edge: str) -> None:
    view = chain(main(3), line("m1", 2, "x", status, 4))
    assert row_of(view, edge).endswith("✕ 5" if status == "invalid" else f"{edge}by5")
    assert f"   {edge} " in texts(view)[0]
    assert edge in row_of(view, edge, Viewport(zoom=0))


def test_an_orphan_has_no_link() -> None:
    view = chain(main(3), line("unknown", 2, "x", "orphan", 4))
    assert not any("┗" in row for row in texts(view))


def test_a_lagging_agent_is_named_below_its_block() -> None:
    view = chain(main(4), tips={"m3": (0, 1), "m2": (4,)})
    assert texts(view)[4] == "              ▲ tip of agent 5"


def test_agents_at_the_base_of_a_withheld_branch_are_named_at_the_canonical_tip() -> None:
    view = chain(main(4), line("m3", 4, "h4 h5", "hidden", 2), tips={"m3": (0, 1), "h5": (2,)})
    assert texts(view)[2] == "  by 1━━by 1━━by 1━━by 1┓ ◀ agents 1,2"
    assert row_of(view, "◀ agent 3")


def test_final_blocks_have_a_double_line() -> None:
    shown = texts(chain(main(4), final=2))
    assert shown[2] == "  by 1══by 1══by 1━━by 1"
    assert "final up to 2" in shown[0]


def test_tips_of_different_groups_are_in_separate_bands() -> None:
    forked = chain(main(5), line("m1", 2, "s2 s3", "stale", 3), tips={"m4": (0, 1), "s3": (3,)})
    here, there = forked.tips
    assert not any("╱" in row for row in texts(forked))
    partitioned = replace(forked, tips=(here, replace(there, group=1)))
    hatched = row_of(partitioned, "╱")
    assert hatched.startswith("            ┃ ╱ ╱ ╱ ╱") and hatched.endswith("partition")
    assert rows(partitioned)["m4"] < texts(partitioned).index(hatched) < rows(partitioned)["s3"]


def test_a_side_has_its_band_before_it_has_a_block() -> None:
    view = chain(main(3), tips={"m2": (0, 1, 3)}, sides=sides((0, 1), (3,)))
    assert row_of(view, "B╮").startswith("                    agent 4: no new block")


def test_a_link_that_would_cross_a_branch_names_the_parent_instead() -> None:
    view = chain(
        main(5),
        on_side(0, line("m4", 5, "a5")),
        on_side(1, line("m2", 3, "b3 b4 b5", "stale", 1)),
        on_side(2, line("m4", 5, "c5", "stale", 2)),
        tips={"a5": (0,), "b5": (1,), "c5": (2,)},
        sides=sides((0,), (1,), (2,)),
    )
    assert [drawn(view).side_beside(key) for key in ("a5", "b5", "c5")] == ["A", "B", "C"]
    assert "on m4⋯━by 3" in row_of(view, "◀ agent 3")


def test_the_fork_and_both_tips_stay_in_view_during_a_long_partition() -> None:
    ahead = on_side(0, line("m1", 2, " ".join(f"a{height}" for height in range(2, 90))))
    behind = on_side(1, line("m1", 2, " ".join(f"b{height}" for height in range(2, 30)), "stale", 1))
    stale = [on_side(0, line(f"a{height}", height + 1, f"s{height}", "stale")) for height in range(10, 80, 10)]
    view = chain(main(2), ahead, behind, *stale, tips={"a89": (0,), "b29": (1,)}, sides=sides((0,), (1,)))
    tree = drawn(view, 78, 9)
    assert {"m1", "a89", "b29"} <= set(tree.tiles)
    assert tree.follow("b29")[:2] == ("b2", 26)
    assert tree.folded_count == 7


# Folding, zoom and navigation


def test_old_heights_without_forks_are_folded() -> None:
    view = chain(main(1000), line("m499", 500, "x", "stale", 1))
    assert "━⋯498⋯━━by 1┳━by 1━━⋯492⋯━" in row_of(view, "by 1")
    assert "⋯ hidden blocks" in texts(view)[0]
    assert "999" in row_of(view, "500")
    assert "░by2" in row_of(view, "░")


def test_nothing_folds_where_everything_fits() -> None:
    assert "⋯" not in "".join(texts(chain(main(8)), 100))


def test_zooming_out_shows_more_and_smaller_blocks() -> None:
    view = chain(main(40))
    counts = [len({item.key for item in draw(view, 100, 9, Viewport(zoom=zoom)).items}) for zoom in (2, 1, 0)]
    assert counts == [11, 17, 34]
    assert row_of(view, "■", Viewport(zoom=0)).count("■") == 34


def test_scrolling_back_shows_older_blocks() -> None:
    view = chain(main(40), *(line(f"m{h}", h + 1, f"s{h}", "stale", 1) for h in range(1, 38, 2)))
    assert "m39" in {item.key for item in draw(view, 100, 20).items}
    back = draw(view, 100, 20, Viewport(back=20))
    assert "m39" not in {item.key for item in back.items} and back.has_older
    assert texts(view, viewport=Viewport(back=20))[0].startswith("chain  scrolled back 20 columns")


def test_a_selected_block_is_always_visible() -> None:
    view = chain(main(1000))
    viewport = Viewport(selected="m500")
    items = [item for item in draw(view, 100, 20, viewport).items if item.key == "m500"]
    assert [item.width for item in items] == [4, 4]  # one for each line of the tile
    assert "▐by 1▌" in row_of(view, "▐", viewport)
    assert inks(view, "m500", viewport) == {"plain/chosen~1"}
    assert {"m498", "m499", "m501"} <= {item.key for item in draw(view, 100, 20, viewport).items}


def test_arrows_go_to_parents_children_and_siblings() -> None:
    view = chain(main(5), line("m1", 2, "a2 a3", "stale", 1))
    neighbour = OrderedTree(view).neighbour
    assert neighbour("", -1, 0) == "m4"
    assert neighbour("m2", -1, 0) == "m1"
    assert neighbour("m1", 1, 0) == "m2"
    assert neighbour("m2", 0, 1) == "a2"
    assert neighbour("a2", 0, -1) == "m2"
    assert neighbour("a2", -1, 0) == "m1"
    assert neighbour("a3", 1, 0) == "a3"
    assert neighbour("m0", -1, 0) == "m0"
    assert OrderedTree(chain([])).neighbour("", 1, 0) == ""


def test_reverted_blocks_are_marked_while_their_reorg_is_recent() -> None:
    reorgs = reorganised("a2", "m3", 1, 5)
    view = chain(main(4), line("m1", 2, "a2", "stale", 1), reorganisations=reorgs)
    assert inks(view, "↶by2") == {"plain!/bad~2"}
    assert inks(replace(view, reorganisations=(replace(reorgs[0], age=3),)), "░by2") == {"@1~2"}


# Labels


def test_the_longer_branch_is_called_leading() -> None:
    view = chain(
        main(2),
        line("m1", 2, "a2 a3 a4"),
        line("m1", 2, "b2", "stale", 3),
        line("b2", 3, "c3", "stale", 4),
        tips={"a4": (0, 1, 2), "c3": (3, 4)},
    )
    shown = texts(view)
    index = next(index for index, row in enumerate(shown) if row.startswith("  agents"))
    assert shown[index : index + 2] == [
        "  agents 1–3  1   1   1   +3 leading",
        "  agents 4,5  4   5   +2",
    ]
    even = chain(main(3), line("m1", 2, "b2", "stale", 3), tips={"m2": (0,), "b2": (3,)})
    assert not any("leading" in row for row in texts(even))


def test_a_recent_reorg_is_labelled_at_the_old_tip() -> None:
    view = chain(
        main(5),
        line("m1", 2, "a2 a3", "stale", 1),
        tips={"m4": (0, 5, 6)},
        reorganisations=reorganised("a3", "m4", 2, 5, 6),
    )
    assert row_of(view, "↶").endswith("↶by2━━↶by2 reorg on agents 6,7: 2 blocks reverted")
    assert "".join(texts(view)).count("2 blocks reverted") == 1
    old = replace(view, reorganisations=(replace(view.reorganisations[0], age=5),))
    assert not [row for row in texts(old) if "↶" in row]


def test_a_narrow_reorg_line_keeps_the_number_of_reverted_blocks() -> None:
    view = chain(main(5), tips={"m4": (0, 5, 6)}, reorganisations=reorganised("a3", "m4", 2, 5, 6))
    reorg_lines = [next(row.strip() for row in texts(view, width, 8) if "↶" in row) for width in (66, 56, 40)]
    assert reorg_lines == [
        "12.0 s ↶ reorg on agents 6,7, a3 → m4: 2 blocks reverted",
        "12.0 s ↶ reorg on agents 6,7: 2 blocks reverted",
        "12.0 s ↶ 2 blocks reverted",
    ]


def test_stale_branches_that_do_not_fit_are_folded_and_counted() -> None:
    stale = [line("m1", 2, f"b{n}", "stale", n) for n in range(10)]
    view = chain(main(6), *stale, line("m0", 1, "c1 c2", "stale"), tips={"m5": (0,), "b9": (9,)})
    tree = drawn(view, 100, 7)
    assert {"m5", "b9"} <= set(tree.tiles)
    assert f"┯ {len(view.blocks) - len(tree.tiles)} stale blocks folded" in tree.rows[0]
    assert tree.rows[2].startswith("  by 1┯━by 1┳━by 1")


def test_numbered_agents_are_named_by_their_role() -> None:
    assert name_agents(chain([], role="miner"), ("3", "4", "v1")) == "miners 3,4 and v1"


def test_agent_marks_are_listed_as_ranges_or_counted() -> None:
    assert format_marks(("1", "2", "5", "6", "7", "8")) == "1,2,5–8"
    assert format_marks(("1", "2", "5", "6", "7", "8"), 6) == "×6"
    assert format_marks(("r0", "r1")) == "r0,r1"
    assert format_marks(("v3", "1", "v1", "v2")) == "1,v1–v3"
    assert format_marks(tuple(str(n) for n in range(1, 400, 2))) == "×200"
    assert format_marks(tuple(str(n) for n in range(1, 201))) == "1–200"


def test_an_empty_chain_has_a_placeholder() -> None:
    assert texts(chain([])) == ["no blocks yet"]


# Arbitrary chains

STATUS = st.sampled_from(("canonical", "stale", "hidden", "invalid", "orphan"))


@st.composite
def chains(draw_from: st.DrawFn) -> Chain:
    """Generate any tree. Its statuses need not be consistent."""
    count = draw_from(st.integers(1, 40))
    blocks = [ChainBlock("0", "", 0, "gene", "canonical")]
    for number in range(1, count):
        parent = blocks[draw_from(st.integers(0, number - 1))]
        known = draw_from(st.booleans()) or parent.height == 0
        status = draw_from(STATUS)
        maker = draw_from(st.integers(0, 300))
        blocks.append(
            ChainBlock(
                str(number), parent.id if known else "?", parent.height + 1, f"{number:04x}", status, maker, str(maker)
            )
        )
    blocks.sort(key=lambda block: block.height)
    tips = tuple(
        Tip(blocks[index].id, (agent,), (str(agent),), "a note")
        for agent, index in enumerate(draw_from(st.lists(st.integers(0, count - 1), max_size=6, unique=True)))
    )
    count = draw_from(st.integers(0, 3))
    blocks = [replace(block, side=draw_from(st.integers(-1, count - 1))) for block in blocks]
    final = draw_from(st.integers(-1, 5))
    return Chain(
        "chain",
        tuple(blocks),
        tips,
        final=final,
        hidden_note="2 ahead",
        checkpoint_every=2 * (final > 2),
        sides=sides(*[(agent,) for agent in range(count)]),
    )


@pytest.mark.integration
@given(chains(), st.integers(0, 130), st.integers(0, 30), st.integers(0, 2), st.integers(0, 50), st.integers(0, 45))
@settings(max_examples=100)
def test_any_chain_fits_any_size(view: Chain, width: int, height: int, zoom: int, back: int, selected: int) -> None:
    picture = draw(view, width, height, Viewport(back=back, zoom=zoom, selected=str(selected)))
    assert len(picture.lines) <= height
    assert all(line_cells(row) <= width for row in picture.lines)
    for item in picture.items:
        assert 0 <= item.y < height
        assert 0 <= item.x < width
    assert natural_width(view, height) > 0


@pytest.mark.integration
@given(chains(), st.integers(40, 130), st.integers(3, 30))
@settings(max_examples=100, phases=[Phase.generate])  # shrinking a tree takes minutes
def test_the_line_from_any_block_leads_to_its_own_ancestor(view: Chain, width: int, height: int) -> None:
    parents = {block.id: block.parent for block in view.blocks}
    tree = drawn(view, width, height)
    for key in tree.tiles:
        link = tree.follow(key)
        ancestor = parents[key]
        for _ in range(link.folded):
            ancestor = parents[ancestor]
        assert link.parent in (ancestor, None), tree


def test_the_fork_summary_counts_the_branches_that_do_not_fit() -> None:
    others = [line("m1", 2, f"{name}2", "stale", 3) for name in "abc"]
    view = chain(main(5), *others, tips={"m4": (0,), "a2": (1,), "b2": (2,), "c2": (3,)})
    blocks = {block.id: block for block in view.blocks}
    assert fork_summary(view, blocks, find_fork(view, blocks), 60, 2)[-1][-1] == ("  ⋯ 2 more", "dim")


def test_the_part_below_the_chain_stays_when_an_agent_lags_one_block() -> None:
    for tips in ({"m3": (0, 1)}, {"m3": (0,), "m2": (1,)}):
        lines = compose((chain(main(4), tips=tips), Words("below", ())), 58, 14).lines
        assert any("below" in text for line in lines for text, _ in line)
