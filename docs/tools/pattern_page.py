"""The index of design patterns. The rows of the scenarios come from `scenarios.patterns`, as the menu's search does."""

from collections.abc import Iterable

from formatting import Row, code, generated_page, markdown, paragraphs, table, wrap

from scenarios.patterns import PATTERNS

INTRODUCTION = """\
Find a pattern by its name, and run the command beside it. Where Swarmscope uses another term, that term follows in
parentheses. In the menu, `/` finds a pattern by either name, and `enter` starts the same run.
With `--tutorial`, a pane gives you the steps."""

FEATURE_PATTERNS = (
    (
        "anomaly detection",
        "swarmscope play gossip",
        "Type `:slow a-03 5x`, and press `F`. The [findings](findings.md) name the slow agent.",
    ),
    (
        "bottlenecks",
        "swarmscope play scaling -p policy=fixed -p workers=2 -p arrival_rate=4",
        "Press `F`. The [findings](findings.md) report that the workers are saturated.",
    ),
    (
        "pattern recognition (pattern findings)",
        "swarmscope play gossip",
        "Press `F`. The [findings](findings.md) recognize gossip from the messages alone.",
    ),
    (
        "recommendations",
        "swarmscope play raft -p latency=0.12",
        "Press `F`. The [findings](findings.md) recommend a longer election timeout.",
    ),
    (
        "protocol versions (rolling upgrades)",
        "swarmscope play messaging",
        "Type `:upgrade 50% 2`. The old agents [cannot read](protocols.md#rolling-upgrades) the new messages.",
    ),
    (
        "switching a running protocol",
        "swarmscope play gossip",
        "Type `:switch mode pull`. The agents [stop pushing](protocols.md#switching) updates.",
    ),
    (
        "compliance checking (compliance monitor)",
        "swarmscope play messaging",
        "Type `:upgrade 50% 2`, and press `F`. The [monitor](protocols.md#compliance) reports an unreadable message.",
    ),
    (
        "profiling (profiles)",
        "swarmscope profile raft paxos pbft --until 10",
        "A [profile](protocols.md#profiles) compares latency and traffic under the same load.",
    ),
    (
        "Redis Streams",
        "swarmscope watch redis redis://127.0.0.1:6379",
        "Shows the consumer groups of your [Redis server](watch-redis.md).",
    ),
    (
        "traffic of real MCP and A2A agents",
        "swarmscope watch http --upstream http://localhost:8000/mcp --port 8001",
        "Point your client at port 8001 to [watch its calls](watch.md) to your server.",
    ),
)
"""The name, the command and the description of each pattern that is a feature of Swarmscope, and not a scenario."""


def pattern_page() -> str:
    """Return the page with all patterns in alphabetical order."""
    scenarios = [
        (one.title, f"[{scenario}](scenarios/{scenario}.md)", code(one.command(scenario)), markdown(one.description))
        for scenario, patterns in PATTERNS.items()
        for one in patterns
    ]
    features = [(name, code(command), description) for name, command, description in FEATURE_PATTERNS]
    return generated_page(
        "Patterns",
        wrap(INTRODUCTION),
        paragraphs("## Scenarios", table(("Pattern", "Scenario", "Command", "What it shows"), _sorted(scenarios))),
        paragraphs(
            "## Features",
            "These patterns are features of Swarmscope and not scenarios, so the menu does not list them.",
            table(("Pattern", "Command", "What it shows"), _sorted(features)),
        ),
    )


def _sorted(rows: Iterable[Row]) -> list[Row]:
    return sorted(rows, key=lambda row: row[0].casefold())
