"""Says how each attack works, and which rule stops it or lets it succeed."""

from engine.base.plural import plural
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.pow.checks import faults
from scenarios.pow.commentary.why.delays import ECLIPSE_RULE, describe_span, eclipses
from scenarios.pow.commentary.why.hash_power import describe_share, format_share
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries.cluster import canonical_chain, found_blocks
from scenarios.pow.queries.run import PowEvidence

SELFISH_RULE = "A selfish miner keeps its blocks private, and publishes them as the others catch up."
WITHHOLDER_RULE = "A withholder neither publishes its blocks nor builds on them."
PRIVATE_BRANCH_RULE = "A double spender mines a private branch that spends the coins of its payment again."
BLOCK_CHECK = "A node checks a block's proof of work, Merkle root and balances before it follows or relays it."
TRANSACTION_CHECK = "A node checks a transaction's signature, nonce and funds before it stores or relays it."


def explain_attack(evidence: PowEvidence, node: Miner) -> Points:
    """Yield how the attack of the running miner `node` stands."""
    sim = evidence.sim
    match node.strategy:
        case faults.Selfish() as attack:
            yield from _explain_selfish_mining(evidence, node, attack)
        case faults.DoubleSpender() as attack:
            yield from _explain_double_spend(evidence, node, attack)
        case faults.Withholder():
            share = format_share(sim, [node.id])
            yield by_rule(WITHHOLDER_RULE, f"So the {share} of the hash power that {node.name} has adds nothing.")
        case faults.InvalidBlocks():
            refusals = [one.data for one in evidence.notes(notes.RefusedBlock) if one.data.maker == node.id]
            facts = [f"Block {one.block} of {node.name} was rejected because {one.why}." for one in refusals[-1:]]
            yield by_rule(BLOCK_CHECK, *facts)
        case faults.InvalidTransactions():
            yield by_rule(TRANSACTION_CHECK)
            yield by_rule("Of two valid transactions with the same payer and nonce, a chain can include only one.")


def _explain_selfish_mining(evidence: PowEvidence, node: Miner, attack: faults.Selfish) -> Points:
    sim = evidence.sim
    chain = canonical_chain(sim)
    private = plural(len(node.hidden), "private block") if node.hidden else "no private block"
    yield by_rule(SELFISH_RULE, f"{node.name} has {private} now.")
    start = max(attack.start_height, node.tree.root.height)
    blocks = [block for block in found_blocks(sim) if start < block.height < chain.tip.height and not block.hidden]
    if stale := [block.miner for block in blocks if not chain.holds(block.id, block.height)]:
        own = stale.count(node.id)
        yield by_rule(
            "A stale block earns nothing.",
            f"From height {start + 1:,} to {chain.tip.height - 1:,}, the others have "
            f"{plural(len(stale) - own, 'stale block')}, and {node.name} has {own:,}.",
        )
    yield from [one for one in evidence.notes(notes.Revealed) if one.agent == node.id and not node.hidden][-1:]


def _explain_double_spend(evidence: PowEvidence, node: Miner, attack: faults.DoubleSpender) -> Points:
    sim = evidence.sim
    merchant = sim.names[attack.merchant]
    if attack.payment is None:
        if node.wallet.outbox:
            payments = plural(len(node.wallet.outbox), "earlier payment")
            rule = "A double spender starts only when its chain has all its payments."
            yield by_rule(rule, f"{node.name} waits for {payments}.")
        elif sim.params.premined:
            yield by_rule(f"{node.name} pays {merchant} only after it has mined a private block that spends the coins.")
        yield describe_share(evidence, node)
        return
    yield by_rule(f"{PRIVATE_BRANCH_RULE} A node that switches to that branch reverts the payment.")
    confirmations = attack.count_confirmations(node)
    lead = node.tree.tip.height - node.visible_tip().height
    score = f"{plural(abs(lead), 'block')} {'ahead' if lead > 0 else 'behind'}" if lead else "tied"
    race = f"It is {score}, and sees {plural(confirmations, 'confirmation')}."
    yield by_rule(publication_rule(node, attack.confirmations), race)
    yield by_rule(endurance_rule(node, attack.confirmations))


def publication_rule(attacker: Miner, confirmations: int) -> str:
    """Return the rule by which a double spender publishes its branch."""
    return (
        f"{attacker.name} publishes its branch when that has {attacker.fork_choice.words.more} and the payment has "
        f"{plural(confirmations, 'confirmation')}."
    )


def endurance_rule(node: Miner, confirmations: int) -> str:
    """Return the rule by which the double spender `node` gives up."""
    share = faults.hash_power_share(node)
    deficit = faults.give_up_deficit(share, confirmations)
    limit = f"gives up when it is {plural(deficit, 'block')} behind" if deficit < faults.NO_LIMIT else "never gives up"
    return f"With {100 * share:.3g}% of the hash power, {node.name} {limit}."


def explain_eclipse(evidence: PowEvidence, node: Miner) -> Points:
    """Yield what the eclipse does to the running miner `node`."""
    sim = evidence.sim
    for span in eclipses(sim, node.id, sim.now, sim.now)[-1:]:
        state = f"eclipsed by {evidence.names(node.eclipsed_by)}"
        yield by_rule(ECLIPSE_RULE, describe_span(evidence, node.name, state, span))
        yield (
            f"It mines alone, with {format_share(sim, [node.id])} of the hash power. It is at height "
            f"{node.tree.tip.height:,}, and the chain is at height {canonical_chain(sim).tip.height:,}."
        )
