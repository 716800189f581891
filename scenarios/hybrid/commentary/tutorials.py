"""Tutorials for the hybrid consensus scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step
from scenarios.pow.protocol.params import DEFAULT_FORK_CHOICE

FAST_BLOCKS = {"interval": 5.0, "transactions": 0.1, "mining": "sampled"}
PARTITION = "partition miner-1,miner-2,v1 | miner-3,miner-4,v2"
FIRST_FINALIZED = Step(
    goal="finalize a checkpoint",
    text="Every third block is a checkpoint ◇. Votes from 3 of the 4 validators justify it ◈.",
    when="finalised",
    seen=(
        "Two consecutive checkpoints are justified, so the first is finalized ◆. Blocks left of the line cannot be "
        "reverted."
    ),
)

EXPERIMENTS = (
    Experiment(
        name="silent",
        title="More than a third goes silent",
        watch=(
            "Two of four validators stop voting. The chain keeps growing, but no checkpoint is finalized. Finality "
            "catches up once they vote again."
        ),
        params=FAST_BLOCKS,
        script="at 50s byzantine v1,v2 silent\nat 130s byzantine v1,v2 honest",
        strict=True,
        steps=(
            FIRST_FINALIZED,
            Step(
                goal="silence one validator",
                text="Give v1 the Byzantine fault “silent”, so that it stops voting.",
                when="finalised",
                seen="Finality still advances, because 3 of 4 votes exceed two thirds.",
                command="byzantine v1 silent",
            ),
            Step(
                goal="silence a second",
                text="Make v2 silent too.",
                when="finality-follows broken",
                seen="The chain is at {height}, but finality stopped at {finalised_height}. Miners do not need votes.",
                command="byzantine v2 silent",
                ask=Question(
                    text="What stops?",
                    answers={"the chain": "finality-follows holds", "only finality": "finality-follows broken"},
                ),
            ),
            Step(
                goal="v2 votes again",
                text="Make v2 honest again.",
                when="finalised",
                seen="Finality caught up: {finalised_height} are finalized.",
                command="byzantine v2 honest",
            ),
        ),
        then="What if a miner attacks instead? See “A majority of the hash power”.",
    ),
    Experiment(
        name="majority",
        title="A majority of the hash power",
        watch=(
            f"miner-4 has 70% of the hash power and publishes a private branch with {DEFAULT_FORK_CHOICE.words.more}. "
            "In plain proof of work, every miner would switch to it. Here none does."
        ),
        params=FAST_BLOCKS,
        script="at 0s hashpower miner-4 0.7\nat 0s byzantine miner-4 rewriter",
        strict=True,
        steps=(
            FIRST_FINALIZED,
            Step(
                goal="the attacker publishes",
                text="miner-4 has been mining a private branch, faster than all other miners together.",
                when="spurned",
                seen=(
                    "No miner follows it. The fork choice rule compares work only after the last justified checkpoint."
                ),
                ask=Question(
                    text="Which branch wins?",
                    answers={"the finalized one": "final-stays holds", "the longer one": "final-stays broken"},
                ),
            ),
        ),
        then="What does it take to break finality? See “Conflicting finalized checkpoints”.",
    ),
    Experiment(
        name="accountable",
        title="Conflicting finalized checkpoints",
        watch=(
            "v3 and v4 vote on both sides of a partition, so each side finalizes its own branch. Their signed votes "
            "prove that they broke the rules."
        ),
        params=FAST_BLOCKS,
        script=f"at 0s byzantine v3,v4 votes-twice\nat 0s {PARTITION}",
        strict=True,
        steps=(
            Step(
                goal="a validator is caught",
                text="The network is partitioned. v3 and v4 can reach both sides, and vote for every checkpoint.",
                when="caught",
                seen="{culprit} {offence}. Its signatures prove this to anyone.",
            ),
            Step(
                goal="both sides finalize",
                text="With v3 and v4, each side has 3 of 4 votes.",
                when="agreement broken",
                seen=(
                    "Conflicting checkpoints are finalized, and {slashable} of the stake is slashable: provably "
                    "guilty. It is always at least a third."
                ),
            ),
        ),
        then="Can a chain have finality without validators? See “An elected committee”.",
    ),
    Experiment(
        name="committee",
        title="An elected committee",
        watch=(
            "The miners of the last four confirmed blocks form a committee that runs PBFT, so a payment is final at "
            "once. The committee changes every third block."
        ),
        params={**FAST_BLOCKS, "mode": "committee", "transactions": 0.5, "confirmations": 3},
        strict=True,
        steps=(
            Step(
                goal="a payment is final",
                text="A committee with four seats orders the payments with PBFT.",
                when="tx_confirmed > 0",
                seen=(
                    "The payment did not wait for a block. More than a third of the seats signed it, so at least one "
                    "signer is honest."
                ),
            ),
            Step(
                goal="the committee changes",
                text="Blocks hold no payments here. Each block gives its miner a seat.",
                when="finalised 2 times",
                seen=(
                    "The last four blocks left of the line now hold the seats. A miner with more hash power gets more "
                    "votes."
                ),
            ),
        ),
        then="Make a miner with two seats silent. The payments stop.",
    ),
)
