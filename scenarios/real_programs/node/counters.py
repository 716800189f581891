"""The counters, gauges and distributions of a test."""

from engine.declarations.counters import Count, Gauge, SampleSet
from scenarios.real_programs.node.params import SERVICES

# Requests
GENERATED_REQUESTS = Count("generated requests")
MAELSTROM_OPERATIONS = Count("maelstrom operations")
OPERATIONS = Count("operations")
SUCCEEDED = Count("succeeded")
FAILED = Count("failed")
UNKNOWN = Count("unknown")
BY_OUTCOME = {"ok": SUCCEEDED, "failed": FAILED, "unknown": UNKNOWN}
TIMEOUTS_OF = Count("timeouts of")  # for each node
WAITING_TIME = Count("waiting time")  # µs
LATENCY = SampleSet("latency")
SET_READS = Count("set reads")
LAST_READ_START = Gauge("last read start")  # µs

# Messages
SERVER_MESSAGES = Count("server messages")
PEER_MESSAGES = Count("peer messages")
SERVICE_REQUESTS = {name: Count(name) for name in SERVICES}

# The schedule. Times are in µs.
PHASE = Gauge("phase")  # its index
PHASE_START = Gauge("phase start")
LOAD_START = Gauge("load start")
RECOVERY_START = Gauge("recovery start")
LOAD_COMMANDS = Gauge("load commands")  # the user's commands before the recovery
NEXT_REQUEST = Gauge("next request")
RETIRED_KEYS = Count("retired keys")
