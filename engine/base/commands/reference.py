"""The tables that document the command language, for the help screen, `swarmscope commands` and the manual."""

from msgspec import Struct


class Usage(Struct, frozen=True):
    """A row of the language reference. A CommandSpec has the same four attributes."""

    name: str
    syntax: str
    help: str
    example: str


BUILTIN: tuple[Usage, ...] = (
    Usage("crash", "crash WHO", "stop agents immediately; only durable state survives", "crash miner-*"),
    Usage(
        "crash",
        "crash WHO at POINT|never",
        "crash the first of them that reaches this crash point in a handler; never cancels that",
        "crash worker at after-send",
    ),
    Usage("restart", "restart WHO", "restart crashed agents from their durable state", "restart a-01,a-02"),
    Usage("freeze", "freeze WHO", "suspend agents without losing their state", "freeze 2 of miner"),
    Usage("thaw", "thaw WHO", "resume frozen agents", "thaw *"),
    Usage("leave", "leave WHO", "remove agents permanently", "leave 10%"),
    Usage("join", "join [COUNT] [ROLE]", "add new agents", "join 3 miner"),
    Usage(
        "partition",
        "partition WHO | WHO [| WHO…]",
        "block all messages between the groups",
        "partition a-01,a-02 | a-03",
    ),
    Usage("partition", "partition WHO > WHO", "block messages from left to right", "partition a-01 > a-02"),
    Usage("heal", "heal", "remove every partition", "heal"),
    Usage(
        "heal", "heal SIDES", "remove only the partition with these sides, written as in partition", "heal a-01 > a-02"
    ),
    Usage("cancel", "cancel", "cancel all scheduled commands and waiting steps", "cancel"),
    Usage("reseed", "reseed N", "restart the random streams; each N gives a different continuation", "reseed 7"),
    Usage("stop", "stop when CONDITION", "set a breakpoint; it does not change the run", "stop when r2 crashed"),
    Usage("stop", "stop never", "clear all breakpoints", "stop never"),
    Usage(
        "latency",
        "latency TIME|TIME..TIME|lognormal TIME SIGMA|default [WHO >|- WHO]",
        "set the latency of some links, or of all",
        "latency 5ms..20ms a-01 - *",
    ),
    Usage("loss", "loss P% [WHO >|- WHO]", "drop messages at random", "loss 2.5%"),
    Usage("duplicate", "duplicate P% [WHO >|- WHO]", "deliver messages twice at random", "duplicate 1%"),
    Usage(
        "reorder", "reorder P% [WHO >|- WHO]", "delay messages at random, so that others overtake them", "reorder 10%"
    ),
    Usage("bandwidth", "bandwidth RATE|off [WHO >|- WHO]", "limit the bandwidth of links", "bandwidth 64kB/s"),
    Usage(
        "skew",
        "skew WHO ±TIME|±P%",
        "set the offset or drift of clocks; processing time is not affected",
        "skew a-01 +250ms",
    ),
    Usage("slow", "slow WHO FACTOR", "slow down agents' work, timers and messages; 1x is normal", "slow a-01 10x"),
    Usage("drop", "drop MSG", "drop one message in flight", "drop m4711"),
    Usage("drop", "drop MESSAGES", "wait for such a message, and drop it", "drop pre-prepare r0 > r2"),
    Usage("deliver", "deliver MSG [in TIME]", "deliver one message in flight now, or later", "deliver m4711"),
    Usage("deliver", "deliver MESSAGES [in TIME]", "wait for such a message, and deliver it", "deliver commit r0 > r3"),
    Usage("duplicate", "duplicate MSG", "send a second copy of one message in flight", "duplicate m4711"),
    Usage("duplicate", "duplicate MESSAGES", "wait for such a message, and send a second copy", "duplicate reply"),
    Usage("edit", "edit MSG FIELD=VALUE…", "change one message in flight", 'edit m4711 value=7 note="hi"'),
    Usage("edit", "edit MESSAGES FIELD=VALUE…", "wait for such a message, and change it", "edit bid c-01 > * amount=9"),
    Usage("hold", "hold MESSAGES|MSG", "hold messages at their receiver, now and later", "hold prepare * > r1,r2"),
    Usage("hold", "hold timers [WHO [TIMER]]", "keep timers from expiring, now and later", "hold timers"),
    Usage(
        "unhold",
        "unhold [MESSAGES|MSG|timers …]",
        "end these holds, or all, and release what they held",
        "unhold prepare * > r1",
    ),
    Usage("fire", "fire WHO [TIMER]", "wait for such a timer, and make it expire", "fire miner-1 find"),
    Usage("when", "when CONDITION COMMAND", "wait for a condition, and execute a command", "when r3 view > 0 crash r3"),
    Usage("byzantine", "byzantine WHO MODE", "give agents a Byzantine mode; honest ends it", "byzantine a-01 honest"),
    Usage(
        "byzantine",
        "byzantine WHO MUTATION",
        "alter the messages that agents send; see docs/reference/fault-model.md",
        "byzantine r0 withhold:commit:r1",
    ),
    Usage("upgrade", "upgrade WHO VERSION", "move agents to a protocol version, one at a time", "upgrade 50% 2"),
    Usage("switch", "switch PARAMETER VALUE", "change a parameter of the running protocol", "switch mode pull"),
)
"""Every form of every built-in command, in the order of the help screen."""

WHO: tuple[Usage, ...] = (
    Usage("name", "NAME", "one agent; quote a name that has spaces or special characters", "crash a-01"),
    Usage("role", "ROLE", "all agents of a role", "crash miner"),
    Usage("title", "TITLE", "the agents that currently have one of the scenario's titles", "crash primary"),
    Usage("role:", "role:ROLE", "all agents of a role, even if an agent has that name", "crash role:miner"),
    Usage("state:", "state:STATE", "agents in that state, as the inspector shows it", "crash state:idle"),
    Usage(
        "health:",
        "health:HEALTH",
        "agents that are up, slow, frozen, crashed, failed or byzantine",
        "restart health:crashed",
    ),
    Usage("mode:", "mode:MODE", "agents in that Byzantine mode, or honest ones", "crash mode:silent"),
    Usage("attribute", "ATTRIBUTE:VALUE", "agents whose attribute has that value", "crash view:3"),
    Usage("glob", "GLOB", "agents whose name matches: * any text, ? any character, [12] one of these", "crash miner-*"),
    Usage("all", "*", "all agents; as a side of a partition, those on no other side", "partition a-01 | *"),
    Usage("count", "COUNT [of WHICH]", "that many random agents; WHICH is any of the above", "crash 2 of miner"),
    Usage("share", "P% [of WHICH]", "a random percentage of the agents, rounded", "partition 50% | 50%"),
    Usage("several", "WHO,WHO…", "all of these", "crash a-01,2 of miner"),
)
"""The forms of an agent selector. Selectors are resolved when the command executes."""

WHERE: tuple[Usage, ...] = (
    Usage("one way", "WHO > WHO", "the links from left to right", "loss 5% a-01 > *"),
    Usage("both ways", "WHO - WHO", "the links between them, both ways", "latency 5ms a-01 - *"),
)
"""The forms of a link selector. The default is all links."""

WHEN: tuple[Usage, ...] = (
    Usage("now", "COMMAND", "at once", "heal"),
    Usage("at a time", "at TIME COMMAND", "at that virtual time, before other events of that time", "at 4.2s heal"),
    Usage("after an event", "at event N COMMAND", "right after the event with that number", "at event 120 crash a-01"),
    Usage("after a step", "then COMMAND", "after the latest step; a script needs no `then`", "then crash a-01"),
)
"""The forms of a command's trigger."""

CONDITIONS: tuple[Usage, ...] = (
    Usage("figure", "METRIC OP VALUE", "a metric, time or events; OP is < <= = != >= >", "stop when time > 5s"),
    Usage("invariant", "INVARIANT broken|holds", "an invariant is violated, or OK", "stop when agreement broken"),
    Usage(
        "agents",
        "[any|COUNT of] WHO STATUS",
        "STATUS is a health, a title or state:STATE",
        "stop when any replica crashed",
    ),
    Usage("attribute", "WHO ATTRIBUTE OP VALUE", "an attribute of agents", "stop when r2 view > 1"),
    Usage(
        "note",
        "[WHO] NOTE [about WHO] [COUNT times]",
        "a note of that kind was recorded, as named in the log; with `about`, it names one of those agents",
        "stop when crash 2 times",
    ),
    Usage("several", "… and …, … or …, not …, (…)", "logical operators", "stop when not (r0 up or r1 up)"),
)
"""The forms of a condition."""

AMOUNTS: tuple[Usage, ...] = (
    Usage("number", "N", "a number: 5, 5_000, .3, 1e-3", "join 1_000"),
    Usage("time", "TIME", "seconds, or with a unit: us, ms, s, m, h", "latency .5ms"),
    Usage("share", "P%", "0% to 100%, at most four decimals", "loss 2.5%"),
    Usage("rate", "RATE", "bytes per second: B/s, kB/s, MB/s", "bandwidth 64kB/s"),
    Usage("factor", "FACTOR", "above 0, at most three decimals, with an x before or after it", "slow a-01 1.5x"),
    Usage("message", "MSG", "a message in flight or held, by the number in its receiver's inspector", "drop m4711"),
    Usage(
        "messages",
        "MESSAGES",
        "KIND [WHO >|- WHO]: a kind or label, or * for any, then the sender and the receiver",
        "drop prepare r1 > *",
    ),
    Usage(
        "timer",
        "TIMER",
        "a timer's name, or its label in the inspector",
        'fire c-1 "request timeout"',
    ),
    Usage("value", "VALUE", "a word, a number, or JSON without spaces outside quotes", 'edit m7 text="two words"'),
)
"""The forms of values."""


REPLACEABLE_COMMANDS = frozenset({"fire", "hold", "reseed", "stop", "switch", "then", "unhold", "upgrade", "when"})
"""Built-in commands that a scenario may define itself, because an earlier release did not have them."""
