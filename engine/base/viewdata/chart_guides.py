"""Explains the charts that several scenarios draw, for the help screen and the manual."""

from engine.base.viewdata.guide import ChartGuide

EVERY_CHART = ChartGuide(
    "Every chart",
    "Charts that do not fit are left out. Press {stage} and then {zoom} to give them the whole screen.",
    {
        "✕ ✗": "beside an agent's name: it has crashed, or its code has raised an exception",
        "☠": "beside an agent's name: it is Byzantine",
        "◐": "beside an agent's name: it is frozen or slowed",
        "⋯": "rows or items that do not fit",
    },
)
SEQUENCE_DIAGRAM = ChartGuide(
    "Sequence diagram",
    "Each agent has a lane, and each message is a line between two lanes. A lane has its agent's events in order "
    "from left to right, not to scale. A message that another event overtakes runs along a lane until it arrives.",
    {
        "●": "a message is sent",
        "A B ✗": "in place of `●`: one of several conflicting versions is sent, or a false message",
        "▶ ▷": "a message is delivered, or is still in flight",
        "✕": "a message is dropped, or the agent crashes",
        "∅": "a message was dropped by a fault that has since ended",
        "┈ ╌": "the agent is up, or down",
        "↻": "the agent restarts",
        "╱": "a partition separates the lanes above from those below",
        "♛": "beside an agent's name: it leads",
    },
)
BLOCK_TREE = ChartGuide(
    "Block tree",
    "Each tile is a block, labelled with its miner, and linked to its parent on the left. A fork starts a new row, "
    "and the blocks on an agent's chain are bright. The `leading` branch is the longest or, with finality, the one "
    "with the latest justified checkpoint. Each side of a partition has its own band of rows.",
    {
        "#": "a block's height",
        "=": "in the legend: what a block's label means",
        "━ ┳ ┃ ┣ ┗ ┻ ┛ ┏ ┓ ┫ ╋ ╺ ╸ ╻ ╹": "links from blocks to their parents",
        "═": "a link between final blocks",
        "■": "a block of the main chain, when the tree is zoomed out",
        "░": "a stale block, which is not on the main chain",
        "▒ ┅": "a block that its miner keeps private, and its link",
        "┌ ╌ ┐ ╎ └ ┘": "in a double spend: a block of the attacker's private branch",
        "$ ▼": "a payment that the status line follows, and the block that has it",
        "✕": "an invalid block",
        "◌": "an orphan block, whose holders lack its parent",
        "⋯": "a number of folded blocks in a row, or a link to a parent that is out of view",
        "┯": "a branch starts here, but is folded for lack of room; the header counts its blocks",
        "◀ ▲": "the nodes whose tip is this block, at the end of a branch or behind it",
        "– ×": "a range of nodes, and a count of those whose names do not fit",
        "◇ ◈ ◆": "with finality: a checkpoint, a justified one, a finalized one",
        "║": "with finality: the end of the finalized chain",
        "↶ →": "a block that a recent reorg reverted; a reorg, from the old tip to the new one",
        "╱ ·": "a partition between two sides, and one that has healed",
        "╮ │ ╯": "the rows of one side, with its letter",
    },
)
PHASE_DIAGRAM = ChartGuide(
    "Phase diagram",
    "Each agent has a lane, and each phase has a column with the messages of one item, such as a request. Below its "
    "name is the rule that completes the phase. Its time runs from its first message to the first message of the next "
    "phase.",
    {
        "●": "a message is sent",
        "▶ ▷ ✕": "it is delivered, is still in flight, or is lost",
        "2": "in place of an arrowhead: the message has arrived twice",
        "■ □": "a vote or a reply that the agent has, or still needs",
        "━ ╸ ─": "in a bar: the time left on a timer, and the time that has passed",
        "✓": "the agent has completed the phase",
        "╌": "the agent is down or frozen",
        "═": "a partition separates the lanes above from those below",
    },
)
VOTE_MATRIX = ChartGuide(
    "Vote matrix",
    "Each replica has a row, with the votes that it holds in each phase. The matrix stays on the oldest sequence "
    "number that most correct replicas have not executed.",
    {
        "■ □": "a vote that the replica has, or lacks",
        "A B": "a vote for one of several requests that were given the same sequence number",
        "+": "the votes that follow are for another request than the replica's own",
        "◆": "the replica keeps this prepared certificate from an earlier view",
        "✗": "a false vote, whose digest belongs to no request",
        "━ ╸ ─": "while a request is late: the time left on a timer, and the time that has passed",
        "░ ▒ ▓ █": "with many replicas: the share of the votes",
        "·": "the replica has received nothing for this sequence number",
        "✓": "the replica has executed the request",
        "♛": "the primary",
        "! →": "a view change is in progress, and the view that it leads to",
    },
)
SIGNATURES = ChartGuide(
    "Checkpoint votes",
    "Each row is a link between checkpoints, or a batch of a committee, and shows who signed it.",
    {
        "→": "a link from one checkpoint's height to another's",
        "● ·": "signed, unsigned",
        "≠": "signed by a slashable validator",
        "◈ ◆": "the link's target is justified, or finalized",
    },
)
GANTT_CHART = ChartGuide(
    "Gantt chart",
    "Each worker has a row, with time running to the right. The vertical line is the current time.",
    {
        "█ ▊": "work on a task, and its end",
        "▓": "work after the deadline",
        "░": "planned work",
        "▞": "work that was lost",
        "▴ ✗": "a deadline, and a missed deadline",
    },
)
DELEGATION_TREE = ChartGuide(
    "Delegation tree",
    "Each agent is drawn below the lead that it reports to, with a bar for its current order. A lead's bar shows the "
    "finished tasks that were reported to it. Levels that do not fit are hidden and counted.",
    {
        "█ ░": "finished and remaining work; narrow bars use the shades in between",
        "▒ ▓": "partly finished work, in a bar of one cell",
        "·": "where no word fits: the agent is idle or down",
        "▼ ▲ •": "an order, a result, a progress report",
        "♛": "an acting lead",
        "╎": "a broken link",
        "✗": "the agent holds a wrong value",
    },
)
TREE = ChartGuide(
    "Tree",
    "Press {stage} to select a node with the arrow keys. Left collapses it, and right expands it.",
    {"▾ ▸": "an expanded node, and a collapsed one"},
)
LINE_CHART = ChartGuide(
    "Line chart",
    "The legend beside the title names each curve.",
    {"⠤⠤ ⠄⠄": "measured curves", "┈┈": "the theoretical value"},
)
BAR_CHART = ChartGuide(
    "Bar chart", "Each row has a bar and its value.", {"▆": "a value", "▒": "a value that is still growing"}
)
STACKED_BAR = ChartGuide(
    "Stacked bar",
    "One bar divides a total, such as the hash power, into a segment for each agent. Byzantine agents come first.",
    {
        "▼": "the threshold, such as half of the total, counted from the left",
        "╱": "a partition divides the total; a bracket gives each side's share",
    },
)
CALL_LIST = ChartGuide(
    "List of calls",
    "Each row is a call, and the bars share one time axis. Press {stage} and select a call with the arrow keys. "
    "{inspect} opens it, and {filter} filters the list.",
    {
        "✓ ✗": "the call succeeded, or failed",
        "◌ →": "it is still open, or expects no reply",
        "✕ ⊘": "it got no reply, or the caller cancelled it",
        "◆": "a fault has affected it",
        "↻": "it repeats a call that failed or had no reply",
        "◐": "its latest report of progress",
        "≡": "the server wrote to standard error during it",
        "▾ ▸": "its nested calls are expanded, or collapsed",
        "○": "its parent has not been received",
        "╺━╸": "its duration",
    },
)
VIOLATION = ChartGuide(
    "Consistency violation",
    "When a consistency invariant is violated, a timeline shows the operations that prove it.",
    {
        "▂ →": "a completed operation, and its result",
        "░": "an operation without a reply",
        "▆ ✕": "the operation that violates it",
    },
)

ALL = (
    EVERY_CHART,
    SEQUENCE_DIAGRAM,
    BLOCK_TREE,
    PHASE_DIAGRAM,
    VOTE_MATRIX,
    SIGNATURES,
    GANTT_CHART,
    DELEGATION_TREE,
    TREE,
    LINE_CHART,
    BAR_CHART,
    STACKED_BAR,
    CALL_LIST,
    VIOLATION,
)
