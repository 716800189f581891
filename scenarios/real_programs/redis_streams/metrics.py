"""The metrics and invariants of a run that watches Redis Streams."""

from engine.base.duration import seconds
from engine.base.plural import plural
from engine.declarations.decorators import Row, counter, liveness, metric
from scenarios.real_programs.observed import ObservedSystem
from scenarios.real_programs.redis_streams import counters
from scenarios.real_programs.redis_streams.agents import server_of
from scenarios.real_programs.redis_streams.notes import Reclaimed, Redelivered
from scenarios.real_programs.redis_streams.params import RedisParams
from scenarios.real_programs.redis_streams.run import RedisRun


class RedisMetrics(ObservedSystem):
    params: RedisParams

    @metric(row=Row("lag"))
    def lag(self, sim: RedisRun) -> int | None:
        """Entries that have not been delivered yet, summed over all groups. Unknown if any group's lag is unknown."""
        lags = [group.lag for group in server_of(sim).groups()]
        return sum(filter(None, lags)) if lags and None not in lags else None

    @metric(row=Row("pending"))
    def pending(self, sim: RedisRun) -> int:
        """Entries that were delivered and not acknowledged, summed over all groups."""
        return sum([group.pending for group in server_of(sim).groups()])

    @metric(row=Row("stuck"))
    def stuck(self, sim: RedisRun) -> int:
        """Pending entries whose last delivery was at least stuck_after ago."""
        return len(server_of(sim).stuck())

    reclaimed = counter(Reclaimed, "pending entries that moved to another consumer", row=Row("reclaimed"))
    acknowledged = counter(counters.ACKNOWLEDGED, "entries that were seen to be acknowledged", row=Row("acknowledged"))
    removed_unread = counter(
        counters.REMOVED_UNREAD,
        "entries that were trimmed or deleted before a group read them, or that a destroyed group had not read",
        row=Row("never read"),
    )
    outcome_unknown = counter(
        counters.OUTCOME_UNKNOWN,
        "entries that may have been acknowledged or lost between two polls",
        row=Row("ack unknown"),
    )

    @metric(unit="s", row=Row("longest idle"))
    def longest_idle(self, sim: RedisRun) -> float:
        """Longest time since the last delivery of a pending entry."""
        return seconds(max([sim.now - pending.since for pending in server_of(sim).pending.values()], default=0))

    redelivered = counter(Redelivered, "repeated deliveries to the same consumer", row=Row("redelivered"))

    @metric(row=Row("entries"))
    def entries(self, sim: RedisRun) -> int:
        """Total length of the streams."""
        return sum([stream.length for stream in server_of(sim).streams.values()])

    @liveness
    def entries_acknowledged(self, sim: RedisRun) -> str:
        """Every delivered entry is acknowledged or delivered again within stuck_after."""
        stuck = server_of(sim).stuck()
        if not stuck:
            return ""
        (stream, _, entry), pending = next(iter(stuck.items()))
        place = f"on {pending.consumer}" if pending.consumer else "without a consumer"
        return f"{plural(len(stuck), 'stuck entry')}, such as {stream} {entry} {place}"

    @liveness
    def server_reachable(self, sim: RedisRun) -> str:
        """Swarmscope is connected to the server."""
        return "" if server_of(sim).is_connected else f"there is no connection to {self.params.server}"
