"""The fork choice has one owner. Nodes, formulas and sentences follow it, or a test here names the one that does not.

The tests run with each choice of each parameter, so a new parameter needs no new test. Those with `other` change the
owner themselves, to show that the rest follows.
"""

import ast
import re

import pytest

from engine.declarations.display import receiver_rule
from engine.declarations.labels import display_of
from engine.declarations.params import read_params, specs
from engine.declarations.stories import MAX_TEXT_CELLS
from scenarios.catalog import CATALOG
from scenarios.guides import declared_faults
from scenarios.launch import launch
from scenarios.pow.checks import theory
from scenarios.pow.commentary.why.branches import describe_lag
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.messages import Inv
from scenarios.pow.protocol.params import DEFAULT_FORK_CHOICE, PowParams
from scenarios.registry import find
from tests.scenarios.pow.rule_changes import OTHER_RULES, change_rule, every_choice, name_of, observe
from tests.scenarios.pow.support import PEER, child_of, idle_miner, mine_blocks, quiet_run, receive_blocks
from tests.support.handlers import receive
from tests.support.moments import notes_of
from tests.support.paths import ROOT
from tests.support.stated_rules import rule_of

PACKAGES = ("pow", "hybrid", "finality")
CLAIMS = {
    "counts_work": r"(most|more|less|as much|compares) work",
    "counts_blocks": r"the most blocks|(with|has) (more|fewer|as many) blocks",
    "keeps_first": r"(saw|seen|had|received) (it )?first|first seen|keep the first|next block (breaks|decides|goes)"
    r"|builds on its block in a tie|mines on a selfish miner's block",
    "takes_last": r"(later|latest) arrival|(latest|last) seen",
    "takes_lower_hash": r"lowe(r|st) hash",
}
"""The phrases that state a rule, by the field of `Observed` that must then be true."""
LONGER_WINS = r"longer (branch|chain|one)|longest chain|(gets|becomes|one branch) longer"
OTHER_WORK = (
    "repair.work",
    "ctx.work",
    "before.work",
    "totals.work",
)  # the engine's timers, and its count of completed work

each_choice = pytest.mark.parametrize("setting", every_choice(PowParams), ids=name_of)
each_choice_of_both = pytest.mark.parametrize(
    ("name", "setting"),
    [
        pytest.param(name, setting, id=f"{name}-{name_of(setting)}")
        for name in ("pow", "hybrid")
        for setting in every_choice(find(name).Params)
    ],
)
each_other_rule = pytest.mark.parametrize("other", OTHER_RULES)


def false_sentences(texts, rule):
    """Return the sentences of `texts` that state what `rule` does not do, unless they name the default or a setting."""
    observed, claims = observe(rule)._asdict(), {**CLAIMS, "longer_wins": LONGER_WINS}
    false = "|".join([phrases for fact, phrases in claims.items() if not observed[fact]])
    sentences = [sentence for text in texts for sentence in re.split(r"(?<=[.?])\s", " ".join(text.split()))]
    unconditional = [one for one in sentences if not re.search(r"by default|`\w+=", one, re.IGNORECASE)]
    return [one for one in unconditional if re.search(false, one, re.IGNORECASE)]


# --- No other module has the rule -------------------------------------------------------------------


def code_outside_the_owner():
    """Yield the path and each node of the syntax tree of each module, without the docstrings."""
    for path in [path for name in PACKAGES for path in sorted((ROOT / "scenarios" / name).rglob("*.py"))]:
        if path.name != "fork_choice.py":
            nodes = list(ast.walk(ast.parse(path.read_text(encoding="utf-8"))))
            docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
            yield from [(path.relative_to(ROOT).as_posix(), node) for node in nodes if node not in docstrings]


@pytest.mark.integration
def test_only_the_owner_reads_the_work_of_a_branch():
    reads = [
        (path, ast.unparse(node))
        for path, node in code_outside_the_owner()
        if (isinstance(node, ast.Attribute) and node.attr == "work" and not ast.unparse(node).endswith(OTHER_WORK))
        or (isinstance(node, ast.Constant) and str(node.value).rpartition(".")[2] == "work")
    ]
    assert reads == [("scenarios/pow/protocol/chain.py", "parent.work")], "ask `fork_choice`; chain.py only adds it up"


@pytest.mark.integration
def test_only_the_owner_has_the_words_of_the_rule():
    """The help of a parameter describes each choice, and the tutorials have a test of their own."""
    restated = [
        (path, node.value)
        for path, node in code_outside_the_owner()
        if isinstance(node, ast.Constant) and not path.endswith(("params.py", "tutorials.py"))
        if re.search("|".join(CLAIMS.values()), str(node.value), re.IGNORECASE)
    ]
    assert restated == [], "take these words from `fork_choice`"


# --- Nodes do what the owner decides ----------------------------------------------------------------


def run_with_tied_branches(**params):
    """Return a run in which two sides have mined two blocks each, and are unlikely to find another."""
    sim = quiet_run("partition miner-1,miner-2 | miner-3,miner-4", **{**params, "mining": "sampled", "interval": 5})
    mine_blocks(sim, 1, 1, 3, 3)
    for node in sim.agents:
        node.set_power(1e-9)
    return sim


def heal(sim):
    """Heal the network, and run until each node has announced its tip many times."""
    sim.apply("heal")
    sim.run(until=sim.seconds + 20 * sim.params.interval)
    assert not sim.failures


def assert_tied_branches_end_as_the_rule_says(**params):
    sim = run_with_tied_branches(**params)
    rule, honest = sim.params.fork_choice, sim.agents[:3]
    before = [node.tree.tip for node in honest]
    left, right = before[0], before[2]
    assert left.id != right.id and rule.is_tie(left, right)
    heal(sim)
    after = [node.tree.tip for node in honest]
    if rule.beats(left, right) != rule.beats(right, left):
        assert after == [left if rule.beats(left, right) else right] * 3
    else:
        assert (after != before) == rule.beats(left, right)


@pytest.mark.integration
@each_choice
def test_tied_branches_end_as_the_rule_says_after_a_heal(setting):
    assert_tied_branches_end_as_the_rule_says(**setting)


@pytest.mark.integration
@each_other_rule
@pytest.mark.parametrize("relay", ["direct", "inventory"])
def test_tied_branches_end_as_another_rule_says_after_a_heal(other, relay, monkeypatch):
    change_rule(monkeypatch, other)
    assert_tied_branches_end_as_the_rule_says(relay=relay)


def tied_blocks(node):
    """Return two children of the tip of `node`, the one with the lower hash first."""
    return sorted([child_of(node, node.tree.tip, miner=miner) for miner in (0, 2)], key=lambda block: block.id)


@each_choice
@pytest.mark.parametrize("step", [1, -1], ids=["lower hash first", "higher hash first"])
def test_a_node_decides_a_tie_between_blocks_as_it_does_between_headers(setting, step):
    node = idle_miner(**{**setting, "mining": "sampled"})
    first, later = tied_blocks(node)[::step]
    receive_blocks(node, first, later)
    assert (node.tree.tip == later) == node.fork_choice.beats(later, first), "put a tie-break in `tie_rank` or `beats`"


def test_a_node_tells_a_peer_whose_block_loses_the_tie_break(monkeypatch):
    change_rule(monkeypatch, "lowest hash")
    node = idle_miner()
    lower, higher = tied_blocks(node)
    receive_blocks(node, lower, higher)
    assert receive(node, PEER, Inv((lower.id,))) == []
    assert receive(node, PEER, Inv((higher.id,))) == [Inv((lower.id,))]


def test_after_the_last_block_nodes_must_still_agree_on_the_winner_of_a_tie_break(monkeypatch):
    change_rule(monkeypatch, "lowest hash")
    sim = run_with_tied_branches(blocks=4)
    sim.apply("heal")
    assert sim.scenario.one_chain(sim).startswith("2 tips")


def test_a_selfish_miner_keeps_its_block_private_if_only_a_tie_break_changes_the_public_tip(monkeypatch):
    change_rule(monkeypatch, "lowest hash")
    sim = quiet_run("byzantine miner-4 selfish")
    node = sim.agents[3]
    lower, higher = tied_blocks(node)
    receive_blocks(node, higher)
    mine_blocks(sim, 4)
    receive_blocks(node, lower)
    assert (node.public_tip, len(node.hidden)) == (lower, 1)


def test_the_lead_of_a_branch_is_in_blocks():
    node = idle_miner()
    genesis = node.tree.tip
    second = child_of(node, child_of(node, genesis))
    assert (node.fork_choice.lead(second, genesis), node.fork_choice.lead(genesis, second)) == (2, -2)


# --- Formulas ---------------------------------------------------------------------------------------


def assert_formulas_apply_only_to_their_rule(**params):
    selfish, spender = (quiet_run(**{**params, "attacker": attack}) for attack in ("selfish", "double-spend"))
    observed = observe(selfish.params.fork_choice)
    assert (theory.attacker_revenue(selfish).value is not None) == observed.keeps_first, "Eyal and Sirer assume this"
    assert observed.longer_wins or all(one.drawn is None for one in theory.theories(spender, {}).values()), (
        "the formulas of forks and double spends count blocks"
    )


@each_choice
def test_a_formula_is_shown_only_if_the_rule_has_what_it_assumes(setting):
    assert_formulas_apply_only_to_their_rule(**setting)


@each_other_rule
def test_a_formula_is_shown_only_if_another_rule_has_what_it_assumes(other, monkeypatch):
    change_rule(monkeypatch, other)
    assert_formulas_apply_only_to_their_rule()


# --- Sentences --------------------------------------------------------------------------------------


def texts_of_a_run(name, setting):
    """Return the rule of a run, and its sentences in the inspector, the help and the suggested faults."""
    sim = launch(name, setting, 1)
    rule, kinds = sim.params.fork_choice, sim.scenario.protocol_spec.routes
    texts = [rule.describe(), rule.describe_tie(), rule.describe_end_of_tie(), f"has {rule.losing}"]
    texts += [receiver_rule(display_of(kind), sim.params) for kind in kinds]
    for fault in declared_faults(find(name), [sim]):
        while fault:
            texts.append(fault.effect)
            fault = fault.then
    return rule, texts


def fixed_texts(name):
    """Return the texts about a scenario that cannot read the parameters of a run, except for its tutorials."""
    kind, item = find(name), next(item for item in CATALOG if item.name == name)
    fields = launch(name, {}, 1).agents[0].display.fields
    page = (ROOT / "docs" / "scenarios" / f"{name}.md").read_text(encoding="utf-8")
    helps = [spec.help for spec in (*specs(kind.Params), *kind.metrics) if not getattr(spec, "choices", ())]
    texts = [kind.description, kind.guide.summary, kind.guide.main_view, item.summary, *helps]
    return [*texts, *[one.meaning for one in fields], page]


def texts_of_tutorial(tutorial):
    texts = [tutorial.watch, tutorial.then]
    for step in tutorial.steps:
        texts += [step.text, step.seen, *([step.ask.text, *step.ask.answers] if step.ask else [])]
    return texts


@pytest.mark.integration
@each_choice_of_both
def test_the_words_of_a_rule_say_what_it_decides(name, setting):
    rule, texts = texts_of_a_run(name, setting)
    assert rule.keeps_first_in_tie == observe(rule).keeps_first, "change `tie_advantage` together with the tie-break"
    assert false_sentences(texts, rule) == [], "change the words in fork_choice.py together with the decision"
    assert false_sentences(fixed_texts(name), rule) == [], "reword these sentences, or add “by default”"


@each_other_rule
@pytest.mark.parametrize("name", ["pow", "hybrid"])
def test_the_words_of_a_run_follow_another_rule(name, other, monkeypatch):
    _, usual = texts_of_a_run(name, {})
    is_in_use = observe(DEFAULT_FORK_CHOICE)
    change_rule(monkeypatch, other)
    rule, texts = texts_of_a_run(name, {})
    assert false_sentences(texts, rule) == []
    assert false_sentences(usual, rule) or observe(rule) == is_in_use, "the check notices the words of another rule"


@each_choice_of_both
def test_no_parameter_that_a_tutorial_leaves_open_makes_its_text_or_answer_false(name, setting):
    kind, false = find(name), {}
    for tutorial in kind.experiments:
        rule = read_params(kind.Params, {**setting, **tutorial.params}).fork_choice
        if sentences := false_sentences(texts_of_tutorial(tutorial), rule):
            false[tutorial.name] = sentences
    assert not false, f"set the parameter in the `params` of these tutorials, or reword them: {false}"


@each_other_rule
def test_the_manual_and_the_help_claim_no_tie_break_except_by_default(other, monkeypatch):
    change_rule(monkeypatch, other)
    rule = launch("pow", {}, 1).params.fork_choice
    assert [one for one in false_sentences(fixed_texts("pow"), rule) if "in a tie" in one.lower()] == []


def test_the_tutorials_of_finality_state_the_default_rule():
    texts = [text for tutorial in find("finality").experiments for text in texts_of_tutorial(tutorial)]
    assert false_sentences(texts, DEFAULT_FORK_CHOICE) == []


@pytest.mark.integration
def test_events_reasons_and_the_story_of_a_heal_name_a_tie_break(monkeypatch):
    change_rule(monkeypatch, "lowest hash")
    sim = run_with_tied_branches()
    winner, loser = sorted(sim.agents[::2], key=lambda node: node.tree.tip.id)
    tie = "In a tie, a node follows the branch with a lower hash."
    assert describe_lag(loser, winner.tree, winner.tree.tip).rule == tie
    heal(sim)
    reorg = notes_of(sim, notes.Reorg)[-1]
    assert reorg.data.sentence("it", sim.name_of).endswith("because that branch has as much work and a lower hash.")
    assert rule_of(sim, reorg).startswith(tie)
    story = sim.fault_log.stories.latest
    assert "lost the tie-break" in type(story).reverts.find(story, sim).text
    assert story.open(sim).text.endswith("gets a better branch.")
    assert len(story.open(sim).text) <= MAX_TEXT_CELLS


def test_events_says_what_ends_a_tie(monkeypatch):
    change_rule(monkeypatch, "lowest hash")
    sim = quiet_run(latency=1.0)
    mine_blocks(sim, 1, 2)
    [fork] = notes_of(sim, notes.Fork)
    assert fork.data.sentence("it", sim.name_of).endswith("the chain forks, and a lower hash breaks the tie.")
