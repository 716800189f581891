"""The responses of proof of work to faults and repairs."""

from engine.base.duration import SECOND
from engine.declarations.stories import Stories
from scenarios.pow.commentary.obstacles import PATTERNS, obstacles
from scenarios.pow.commentary.stories.attacks import FutileAttack, SelfishMining
from scenarios.pow.commentary.stories.double_spend import DoubleSpend
from scenarios.pow.commentary.stories.hash_power import CatchUp, HashPower, LostHashPower
from scenarios.pow.commentary.stories.normal_case import NORMAL_CASE
from scenarios.pow.commentary.stories.partition import Heal, Partition
from scenarios.pow.commentary.stories.rules import RULES
from scenarios.pow.commentary.stories.slow_network import Agreement, SlowNetwork
from scenarios.pow.commentary.why.hooks import REASONS

RESPONSE_INTERVALS = 6  # block intervals

STORIES = Stories(
    responses=(
        DoubleSpend,
        SelfishMining,
        FutileAttack,
        Heal,
        CatchUp,
        Partition,
        HashPower,
        LostHashPower,
        SlowNetwork,
        Agreement,
    ),
    rules=RULES,
    guarantee="Every honest miner's chain is valid.",
    response_time=lambda sim: round(RESPONSE_INTERVALS * sim.params.interval * SECOND),
    obstacles=obstacles,
    patterns=PATTERNS,
    reasons=REASONS,
    normal_case=NORMAL_CASE,
)
