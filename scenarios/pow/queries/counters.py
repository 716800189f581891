"""The counters and distributions that observers keep for a run."""

from engine.declarations.counters import Count, Gauge, SampleSet
from scenarios.pow.protocol import notes

MINED = Count.of(notes.Mined)
DOUBLE_SPENDS_TRIED = Count.of(notes.DoubleSpend)
FRAUDS = Count.of(notes.Defrauded)
REFUSED_TRANSFERS = Count.of(notes.RefusedTransfer)

PAYMENTS = Count("payments")
FORKS = Count("forks")
REORGS = Count("reorgs")
REPORTED_REORGS = Count("reorgs of")  # per depth
MAX_REORG_DEPTH = Gauge("max reorg depth")
REVERTED_BLOCKS = Count("reverted blocks")  # a table of this name has the latest ones, with the start of their forks
MISSED_IN_ECLIPSE = Count("missed in eclipse")  # the blocks that nodes lacked when their eclipses ended

BLOCK_INTERVAL = SampleSet("block interval")  # has a value for each block that extends the highest public chain
PROPAGATION = SampleSet("propagation")
PAYMENT_LATENCY = SampleSet("payment latency")

PRUNED_MINED = Count("pruned by")  # per miner
PRUNED_CANONICAL = Count("pruned canonical by")  # per miner
PRUNED_FORKED = Count("pruned forked")
PRUNED_RIVALLED = Count("pruned rivalled")
PRUNED_BURNED = Count("pruned burned")
