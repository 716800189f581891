"""The guide to the auction scenario."""

from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "The Contract Net allocates tasks when only the contractors know their own costs. A manager announces a "
        "task, contractors bid or refuse, and the manager awards the task to the best bidder. The award is a lease "
        "that progress reports renew. If it expires, the manager announces the task again.\n\n"
        "Each manager (`m-1`) has a standby (`s-1`). The witness (`w-1`) casts the third vote that decides which "
        "of them leads."
    ),
    main_view=(
        "The timeline has a row for each manager and each contractor; concurrent tasks get extra rows. The current "
        "round is on the right: the task that the manager announced, each contractor's bid or refusal, and the "
        "winner. A stated value or cost follows its bid. A task needs one skill, such as `paint`. "
        "Select a task for details. During a failover, or when a contractor stops reporting, a countdown "
        "below the rows shows the timer that the market waits for. Zoom the view for the board, which lists tasks "
        "with their bids, progress and remaining lease.\n\n"
        "A contractor is `barred` after repeated failed awards: the manager ignores its bids for ten lease periods."
    ),
    symbols={
        "◇ ↻": "a task is announced, or re-announced",
        "▅ ▁": "a contractor is working, or idle",
        "✓": "a task is completed",
        "▇": "on the board: the size of a bid, or the time left on a lease",
        "↯": "a lease expired",
        "↶": "a task was returned or abandoned",
        "✕": "the agent is down; dots continue its row",
        "┊": "across the rows: the start and the end of a partition. A letter after each name is the agent's side",
        "☠": "after a name: the agent is Byzantine",
        "━ ╸ ─": "below the rows: the timer that the market waits for. `━` is the time left",
        "▸ ·": "on the board: a task that is open for bids, and any other open task",
        "!": "the lease expired before the result arrived. On the board: a lease is about to expire",
        "▓ ░": "on the board: finished and remaining work",
    },
    faults=(
        FaultToTry(
            title="Crash busy contractors",
            command="announce leader\ncrash state:working",
            effect="A crashed contractor's lease expires, so its task is open again.",
            causes="lease-lost about health:crashed",
        ),
        FaultToTry(
            title="Crash the manager",
            command="crash leader",
            effect="The standby takes over, and lets the old leases run out.",
            causes="s-1 took-over and time > {start.time + 9}",  # the failover and a lease
        ),
        FaultToTry(
            title="Add two cheats",
            command="byzantine c-01,c-02 defaulter" + 4 * "\nannounce leader",
            effect="c-01 and c-02 win tasks and never deliver, so their leases expire.",
            causes="awarded about c-01 and lease-lost about c-01; awarded about c-02 and lease-lost about c-02",
        ),
    ),
    selected_agent="c-01",
)
