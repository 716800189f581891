"""Plain protocols that measure the fault search on code that it was not tuned for.

They use only the public API, and give the search no hints. The parameter `bug` switches on one of the bugs in
`bugs.py`, and `scale` multiplies all times.
"""

from tests.bugs.textbook.abd import Abd
from tests.bugs.textbook.cache_leases import CacheLeases
from tests.bugs.textbook.chain_replication import ChainReplication
from tests.bugs.textbook.lease import Lease
from tests.bugs.textbook.outbox import Outbox
from tests.bugs.textbook.presumed_abort import PresumedAbort
from tests.bugs.textbook.ricart_agrawala import RicartAgrawala
from tests.bugs.textbook.sliding_window import SlidingWindow
from tests.bugs.textbook.snapshots import Snapshots
from tests.bugs.textbook.snowflake import Snowflake

PROTOCOLS = {
    protocol.name: protocol
    for protocol in (
        Abd,
        CacheLeases,
        ChainReplication,
        Lease,
        Outbox,
        PresumedAbort,
        RicartAgrawala,
        SlidingWindow,
        Snapshots,
        Snowflake,
    )
}

# Do not search these while you tune the search. They are every second protocol in alphabetical order, not counting
# abd and lease, which the search has already seen.
SET_ASIDE = ("chain-replication", "presumed-abort", "sliding-window", "snowflake")

SCALES = (0.1, 1, 10)
