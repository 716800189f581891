"""The responses of the Contract Net to faults and repairs. A sale and a trade have no leases on work, and so none."""

from engine.declarations.stories import Effect, Stories
from scenarios.auction.commentary.obstacles import PATTERNS, obstacles
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.cheat import Cheat
from scenarios.auction.commentary.stories.contractors import (
    Bar,
    ContractorReturn,
    HolderRestart,
    LostTask,
    MissingReply,
)
from scenarios.auction.commentary.stories.late_bids import LateBids
from scenarios.auction.commentary.stories.managers import Failover, Outage, VoterLoss, VoterReturn
from scenarios.auction.commentary.stories.normal_case import NORMAL_CASE
from scenarios.auction.commentary.stories.rules import absorbing_rule
from scenarios.auction.commentary.why.hooks import REASONS

RESPONSE_LEASES = 3  # in which a contractor can win a task, and lose it

_REPAIRS = (VoterReturn, HolderRestart, ContractorReturn)
STORIES = Stories(
    responses=(Outage, Failover, *_REPAIRS, Cheat, Bar, LostTask, LateBids, MissingReply, VoterLoss),
    rules=dict.fromkeys(Effect, absorbing_rule),
    guarantee="No task had two holders, because its leases never overlap.",
    role=sentences.role_of,
    response_time=lambda sim: RESPONSE_LEASES * sim.params.task_lease.first_length(),
    obstacles=obstacles,
    patterns=PATTERNS,
    reasons=REASONS,
    normal_case=NORMAL_CASE,
)
