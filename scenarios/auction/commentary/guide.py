"""The guide to the auction scenario."""

from collections.abc import Iterator

from engine.base.duration import SECOND
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.decorators import one_of
from engine.declarations.stories import LeadIn, StoryStep
from engine.views.stopped import running
from scenarios.auction.checks.faults import FAKES_WORK
from scenarios.auction.commentary.stories.cheat import Cheat
from scenarios.auction.commentary.stories.contractors import LostTask
from scenarios.auction.commentary.stories.managers import Failover
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.reputation import BAR_LEASES, FAILURE_TRUST_FACTOR, MIN_TRUST
from scenarios.auction.protocol.params import AuctionParams
from scenarios.auction.protocol.ranking import PROCUREMENT
from scenarios.auction.queries.run import AuctionRun
from scenarios.common.agent_names import names_of

MAX_PERIODS = 20  # leases, gaps between tasks or deadlines that an effect may take
MIN_WORK_US = SECOND // 2  # that the suggested crash interrupts
MAX_IDLE_US = SECOND // 5  # of a rival before the lease expires; a longer wait lets a newer task take its slot


def faults_to_try(sim: AuctionRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    contractors = names_of(sim, "contractor")
    if sim.params.is_peer_trading:
        yield from _trading_faults(contractors, sim.params)
    elif contractors:
        yield from _auction_faults(contractors, sim.params)


def _auction_faults(contractors: list[str], params: AuctionParams) -> Iterator[FaultToTry]:
    timeout = MAX_PERIODS * max(params.lease, params.gap)
    needs_work = not params.continuous and params.managers == 1  # the command takes one agent
    announce = ["announce leader"] if needs_work else []
    if not params.is_sale:  # a buyer does no work
        yield StoryStep(
            title="Crash a busy contractor",
            command="\n".join([*announce, "crash 1 of state:working"]),
            effect="The lease of {target} expires, so its task is open again.",
            causes="lease-lost about health:crashed",
            timeout=timeout,
            story=LostTask,
            lead_in=LeadIn(_has_successor, timeout, "a task that others can take") if params.continuous else None,
        )
    yield StoryStep(
        title="Crash the manager" if params.managers == 1 else "Crash the managers",
        command="crash leader",
        effect="No task is awarded until the standby takes over.",
        causes="took-over",
        timeout=timeout,
        story=Failover,
    )
    cheat = contractors[0]
    goods, duty = ("items", "pay") if params.is_sale else ("tasks", "deliver")
    yield StoryStep(
        title="Add a cheat",
        command="\n".join([*4 * announce, f"byzantine {cheat} {FAKES_WORK}"]),
        effect=f"{cheat} wins {goods} and does not {duty}, so its leases expire.",
        causes=f"lease-lost about {cheat}",
        timeout=timeout,
        story=Cheat,
        lead_in=LeadIn(_is_first_idle, timeout, f"an idle {cheat}") if params.continuous else None,
    )


def _is_first_idle(sim: AuctionRun) -> bool:
    """Return whether the first contractor has no task and no open bid, so that its next bid is a cheat's."""
    contractor = one_of(Contractor, sim, sim.ids[names_of(sim, "contractor")[0]])
    return not contractor.jobs and not contractor.valid_bids()


def _has_successor(sim: AuctionRun) -> bool:
    """Return whether the first job has lasted a while, and a rival will become free just as its lease expires."""
    jobs = [job for contractor in running(sim, Contractor) for job in contractor.jobs.values()]
    if not jobs or jobs[0].unanswered or sim.now - jobs[0].started < MIN_WORK_US:
        return False
    latency = round(sim.params.latency * SECOND)  # the manager's lease ends later by that much
    return any(-latency <= jobs[0].until - job.started - job.lasts <= MAX_IDLE_US for job in jobs[1:])


def _trading_faults(traders: list[str], params: AuctionParams) -> Iterator[FaultToTry]:
    if len(traders) < 2:
        return
    first, second = traders[:2]
    yield FaultToTry(
        title="Crash a trader",
        command=f"announce {second}\ncrash {first}",
        effect=f"The others complete tasks without {first}, since no agent is a manager.",
        causes=f"{first} crashed and delivered",
    )
    yield FaultToTry(
        title="Lose all messages",
        command=f"announce {second}\nloss 100%",
        effect="Trading stops, so each task stays with the agent that has it.",
        stops="traded",
    )
    yield FaultToTry(
        title="Add a cheat",
        command=4 * f"announce {second}\n" + f"byzantine {first} defaulter",
        effect=f"{first} takes tasks and never delivers, so they expire.",
        causes=f"{first} traded and expired",
        timeout=MAX_PERIODS * params.deadline,
    )


GUIDE = Guide(
    summary=(
        "The Contract Net allocates tasks when only the contractors know their own costs. A manager announces a "
        "task, contractors bid or refuse, and the manager awards the task to the best bidder. The award is a lease "
        "that progress reports renew. If it expires, the manager announces the task again.\n\n"
        "Each manager (`m-1`) has a standby (`s-1`). An election decides which of the two leads. A witness (`w-1`) "
        "also votes, so that there is no tie."
    ),
    main_view=(
        "The task timeline has a row for each manager and each contractor. The current round of bidding is on the "
        "right: each contractor's bid or refusal, and the winner. The manager's row says where the price comes "
        "from. Select a task for its bids. During a failover, or when a contractor stops reporting, a countdown "
        "below the rows shows the time until the manager or its standby acts. Press {stage}, {zoom} "
        "and {face} for the board, which lists tasks with their bids, progress and remaining lease.\n\n"
        "After a fault, the timeline follows the task that the status line speaks of. That task has its "
        "own colour, and the bids on the right are those of its latest round. A failover adds the witness's row, "
        "the heartbeats and the votes.\n\n"
        f"Each failed award multiplies the manager's trust in the contractor by {FAILURE_TRUST_FACTOR:g}. The manager "
        f"{PROCUREMENT.weight_verb} each bid by that trust, so at 50% a bid of 1.27 counts as "
        f"{PROCUREMENT.weighted(1.27, 0.5):.2f}. Below {MIN_TRUST:.0%}, the "
        f"contractor is `barred`: the manager ignores its bids for {BAR_LEASES} lease periods. Under second price, a "
        "lone bidder gets the ceiling, which is the most that the manager pays for the task."
    ),
    symbols={
        "◇ ↻": "a task is announced, or re-announced",
        "▅ ▃ ▁": "a task in progress, a task that has ended, and an idle contractor",
        "█ ◆": "the task that the status line speaks of, and its announcements",
        "•": "a progress report has renewed the lease on that task",
        "▶": "that task goes to its next holder",
        "╱ ▞": "a cheat only pretends to work: on that task, or on another",
        "✓": "a task is completed",
        "▇": "on the board: the size of a bid, or the time left on a lease",
        "♥ ? ▲": "a voter gets the leader's heartbeat, asks for votes, or gives its vote",
        "↯": "a lease expired",
        "↶": "a task was returned or abandoned",
        "✕ ◐": "the agent is down, or frozen; dots continue its row",
        "÷ × =": "a bid or a price is weighted by the manager's trust in the bidder",
        "┊": "across the rows: the start and the end of a partition. A letter after each name is the agent's side",
        "☠": "after a name: the agent is Byzantine",
        "━ ╸ ─": "below the rows: the countdown to a takeover or to a lease's expiry. `━` is the time left",
        "▸ ·": "on the board: a task that is open for bids, and any other open task",
        "!": "the lease expired before the result arrived. On the board: a lease is about to expire",
        "▓ ░": "on the board: finished and remaining work. On the timeline, `░` is a lease whose holder does not work",
    },
    selected_agent="c-01",
    faults_for=faults_to_try,
)
