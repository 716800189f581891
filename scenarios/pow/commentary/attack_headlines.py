"""Status lines that say how each attack stands: what it waits for, its score, or how it ended."""

from collections.abc import Iterator
from functools import partial
from itertools import takewhile
from operator import attrgetter

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.viewdata.panes import Headline
from engine.runtime.behaviours import active_attackers, count_during_attack
from engine.tools.explanation.reasons.hooks import ExplainedHeadline
from engine.views.headline import ACTED, ATTACK
from scenarios.pow.checks import faults
from scenarios.pow.commentary.why.attacks import explain_attack
from scenarios.pow.commentary.why.hash_power import explain_revenue
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import counters
from scenarios.pow.queries.cluster import canonical_chain, hash_power_shares, miner, running_miners
from scenarios.pow.queries.run import PowRun

RACE_RANK = 50  # above a fork, which is routine
OUTCOME_RANK = ACTED + 1
OUTCOME_TIME_S = 10  # real seconds at the default speed, as long as a recovery stays in the status line
COUNTED_BLOCKS = 100  # the most recent blocks in which a miner's share is counted


def attack_headlines(sim: PowRun) -> Iterator[ExplainedHeadline]:
    """Yield a headline for each attacker, and for a double spend that has just ended."""
    if sim.lifecycle.misbehaved:
        yield from _double_spend_outcome(sim)
    yield from _hash_power_headline(sim)
    attackers = {agent.id for agent in active_attackers(sim)}
    for node in running_miners(sim):
        if isinstance(node.strategy, faults.DoubleSpender):
            headline = Headline(_double_spend_texts(sim, node, node.strategy), "warn", RACE_RANK)
            yield ExplainedHeadline(headline, partial(explain_attack, node=node))
        elif node.id in attackers and (texts := _score_texts(sim, node)):
            yield ExplainedHeadline(Headline(texts, "warn", ATTACK), partial(explain_attack, node=node))


def _double_spend_outcome(sim: PowRun) -> Iterator[ExplainedHeadline]:
    since = sim.now - OUTCOME_TIME_S * type(sim.scenario).default_speed * SECOND
    recent = takewhile(lambda note: note.time >= since, reversed(sim.trace.notes))
    steps = notes.DoubleSpend, notes.DoubleSpendWins, notes.Defrauded, notes.DoubleSpendEnds
    note = next((one for one in recent if isinstance(one.data, steps)), None)
    if note is None or isinstance(note.data, notes.DoubleSpend):  # no attempt has ended, or another has begun
        return
    text = note.data.sentence(sim.names[note.agent], sim.name_of).removesuffix(".")
    texts = (text, text.partition(": ")[0])
    headline = Headline(texts, note.data.tone, OUTCOME_RANK, "cause", note.index, time=note.time)
    yield ExplainedHeadline(headline, lambda _: [note])  # the note stands for its rule


def _describe_hash_power(sim: PowRun, node: Miner) -> str:
    return f"{hash_power_shares(sim).get(node.id, 0):.0%} of the hash power"


def _double_spend_texts(sim: PowRun, node: Miner, attack: faults.DoubleSpender) -> tuple[str, ...]:
    if attack.payment is None:
        brief = f"{node.name} must first find a block"
        return f"Double spend: {brief}, with {_describe_hash_power(sim, node)}", f"Double spend: {brief}", brief
    private, public = (tip.height - attack.fork_height for tip in (node.tree.tip, node.visible_tip()))
    has_shipped = attack.payment.id in miner(sim, attack.merchant).merchant.shipped
    merchant = f"{sim.names[attack.merchant]} has {'shipped' if has_shipped else 'not shipped yet'}"
    score = f"{plural(private, 'private block')} against {public:,} public"
    return f"Double spend: {node.name} has {score}; {merchant}", f"Double spend: {score}"


def _revenue_texts(sim: PowRun, node: Miner, start_height: int) -> tuple[str, ...]:
    """Compare the share of `node` in the blocks above `start_height` with its hash power; () if there are none."""
    chain = canonical_chain(sim)
    blocks = list(chain.miner.tree.ancestors(chain.tip, min(COUNTED_BLOCKS, chain.tip.height - start_height)))
    if not blocks:
        return ()
    own = sum([record.body.miner == node.id for record in blocks])
    brief = f"{node.name} has {own} of the last {plural(len(blocks), 'block')}"
    return f"{brief} ({own / len(blocks):.0%}), with {_describe_hash_power(sim, node)}", brief


def _hash_power_headline(sim: PowRun) -> Iterator[ExplainedHeadline]:
    """Yield the revenue of the strongest miner while the `hashpower` command is the only active fault."""
    period = sim.fault_log.open_period
    if period is None or period.repair or period.before.work is None:
        return
    spans = [span for span in sim.fault_log.spans.active() if not span.is_setup]
    if running_miners(sim) and {span.noun for span in spans} == {"hashpower"}:
        strongest = max(running_miners(sim), key=attrgetter("power"))
        if texts := _revenue_texts(sim, strongest, period.before.work.done):
            yield ExplainedHeadline(Headline(texts, "accent", ATTACK), partial(explain_revenue, node=strongest))


def _score_texts(sim: PowRun, node: Miner) -> tuple[str, ...]:
    """Say what the attack of `node` has achieved so far, longest text first. Return () if that is unknown."""
    match node.strategy:
        case faults.Selfish(start_height=start_height):
            texts = _revenue_texts(sim, node, start_height)
            return texts and (f"Selfish mining: {texts[0]}", *texts)
        case faults.Withholder():
            brief = f"{node.name} withholds {plural(len(node.hidden), 'block')}"
            return f"{brief}; the chain grows without its hash power", brief
        case faults.InvalidBlocks(turn=sent):
            brief = f"{node.name} has sent {plural(sent, 'invalid block')}"
            return f"{brief}; the chain has none of them", f"The chain has no invalid block of {node.name}"
        case faults.InvalidTransactions():
            rejections = plural(count_during_attack(sim, node, counters.REFUSED_TRANSFERS.name), "rejection")
            brief = f"The chain has no invalid transaction of {node.name}"
            return f"{brief}; {rejections} by nodes so far", brief
    return ()
