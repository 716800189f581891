"""Says which parts of a Redis server exceed the limits, and so are missing from the run."""

from collections.abc import Iterator

from app.runs.real_programs.watch.redis_streams.reader import MAX_GROUPS, MAX_STREAMS
from app.runs.real_programs.watch.redis_streams.snapshots import MAX_CONSUMERS, MAX_PENDING, StreamSnapshot
from scenarios.real_programs.blind_spots import BlindSpot

SKIPPED_STREAMS = BlindSpot("skipped-streams", f"Only {MAX_STREAMS} streams are watched", "Choose them with --stream")
UNFINISHED_SEARCH = BlindSpot(
    "unfinished-search", "The search for streams did not finish, so some may be missing", "Name them with --stream"
)


def exceeded_limits(name: str, stream: StreamSnapshot) -> Iterator[BlindSpot]:
    """Yield a blind spot for each limit that the stream `name` exceeds at one poll."""
    if stream.skipped_groups:
        yield BlindSpot(
            "skipped-groups",
            f"Only the first {MAX_GROUPS} groups of {name} by name are watched, so metrics and invariants omit others",
            "List them with XINFO GROUPS",
        )
    if any(group.skipped_consumers for group in stream.groups.values()):
        yield BlindSpot(
            "skipped-consumers",
            f"Only the {MAX_CONSUMERS} consumers with the most pending entries are listed for a group of {name}",
            "List the others with XINFO CONSUMERS",
        )
    if any(group.pending_count > MAX_PENDING for group in stream.groups.values()):
        yield BlindSpot(
            "skipped-pending",
            f"Only the oldest {MAX_PENDING:,} pending entries of a group of {name} are followed, so stuck and "
            "reclaimed ones can be missed",
            "List the others with XPENDING",
        )
