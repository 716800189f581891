"""The parameters of the membership scenario."""

from typing import Annotated, Literal

from engine.base.duration import SECOND
from engine.base.errors import ParameterError
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param

SERVICES = ("web", "db", "cache", "queue")
PROBING_DETECTORS = ("swim", "lifeguard")
MAX_ALL_TO_ALL = 100  # members; by default, a larger group monitors along a ring
RING_MONITORS = 5
DEFAULT_INDIRECT = 3
MAX_HEARTBEATS = 100_000  # per period
ROUND_TRIPS_PER_PERIOD = 3  # one for the ping, and two for an indirect probe
MAX_DELAY_FACTOR = 1.5  # of the uniform latency model

_DETECTOR_HELP = (
    "swim: probe one member per period; lifeguard: SWIM with local health awareness; heartbeat: fixed timeout; "
    "phi: phi accrual"
)
_SUSPICION_HELP = "a suspicion lasts this many times ⌈ln(agents + 1)⌉ periods; 0: declare a member dead at once"
_MONITORS_HELP = (
    f"maximum number of members that receive each member's heartbeats; 0: all, or {RING_MONITORS} with more than "
    f"{MAX_ALL_TO_ALL} agents"
)
_DRAIN_HELP = "a member drains when its average reply time exceeds this multiple of work; 0: never"
_SPLIT_BRAIN_HELP = (
    "ignore: every side of a partition serves; keep-majority: a member stops serving without a majority of the initial "
    "members, and m1 breaks a tie"
)
_PERIODS_HELP = "length of the run, which is extended after a late fault; 0: no limit"


class MembershipParams(NetworkParams, frozen=True, kw_only=True):
    """The group, its failure detector and its clients."""

    detector: Annotated[Literal["swim", "lifeguard", "heartbeat", "phi"], param(_DETECTOR_HELP)] = "swim"
    agents: Annotated[int, param("number of members", low=2, high=5000)] = 8
    period: Annotated[float, param("time between probes or heartbeats", unit="s", low=0.001, high=3600.0)] = 1.0
    indirect: Annotated[
        int, param("maximum number of members that are asked to ping a silent target", low=0, high=100)
    ] = DEFAULT_INDIRECT
    suspicion: Annotated[int, param(_SUSPICION_HELP, low=0, high=100)] = 3
    targets: Annotated[Literal["round-robin", "random"], param("order of probe targets")] = "round-robin"
    monitors: Annotated[int, param(_MONITORS_HELP, low=0, high=4999)] = 0
    timeout: Annotated[int, param("periods without a heartbeat before a suspicion", low=1, high=1000)] = 3
    phi: Annotated[float, param("value of φ at which a member is suspected", low=0.1, high=100.0)] = 8.0
    services: Annotated[int, param("number of services; each member advertises one", low=1, high=len(SERVICES))] = 2
    clients: Annotated[int, param("number of clients; each uses one service", low=0, high=100)] = 2
    rate: Annotated[float, param("requests per second of each client", unit="/s", low=0.0, high=1000.0)] = 2.0
    work: Annotated[float, param("mean time to handle a request", unit="s", low=0.0001, high=3600.0)] = 0.02
    drain: Annotated[float, param(_DRAIN_HELP, low=0.0, high=100.0)] = 2.0
    split_brain: Annotated[Literal["ignore", "keep-majority"], param(_SPLIT_BRAIN_HELP)] = "ignore"
    backlog: Annotated[int, param("periods by which an overloaded member reads messages late", low=1, high=1000)] = 20
    periods: Annotated[int, param(_PERIODS_HELP, low=0, high=1_000_000)] = 60

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("indirect", "targets", unless={"detector": PROBING_DETECTORS}),
        Ignored("monitors", unless={"detector": ("heartbeat", "phi")}),
        Ignored("timeout", unless={"detector": "heartbeat"}),
        Ignored("phi", unless={"detector": "phi"}),
        Ignored("rate", when={"clients": 0}, commands=("join",)),
        Ignored("backlog", commands=("byzantine",), hint="it needs a member in the Byzantine mode overloaded"),
    )

    @property
    def period_us(self) -> int:
        """The protocol period in µs."""
        return round(self.period * SECOND)

    @property
    def work_us(self) -> int:
        """The mean time to handle a request, in µs."""
        return round(self.work * SECOND)

    def monitors_among(self, members: int) -> int:
        """Return how many others receive a member's heartbeats in a group of `members`."""
        return min(members - 1, self.monitors or (members if members <= MAX_ALL_TO_ALL else RING_MONITORS))

    def validate(self) -> None:
        """Raise ParameterError for values that are in range but cannot be run."""
        if 0 < self.drain <= 1:
            raise ParameterError(
                f"drain={self.drain:g} is invalid: healthy members would drain; use a value above 1, or 0 for never"
            )
        heartbeats = self.agents * self.monitors_among(self.agents)
        if self.detector not in PROBING_DETECTORS and heartbeats > MAX_HEARTBEATS:
            raise ParameterError(
                f"monitors={self.monitors} is invalid with agents={self.agents}: it needs {heartbeats:,} heartbeats "
                f"per period, but the limit is {MAX_HEARTBEATS:,}; use monitors={MAX_HEARTBEATS // self.agents} or less"
            )

    def input_warnings(self) -> tuple[str, ...]:
        if self.detector not in PROBING_DETECTORS:
            return self._small_group_warning("monitors", self.agents - 1)
        helpers = max(DEFAULT_INDIRECT, self.agents - 2)  # neither the prober nor its target helps
        return (*self._short_period_warning(), *self._small_group_warning("indirect", helpers))

    def _small_group_warning(self, name: str, limit: int) -> tuple[str, ...]:
        """Warn if the parameter `name` asks for more peers than the initial group has."""
        value = getattr(self, name)
        if value <= limit:
            return ()
        return (f"{name}={value} takes full effect only if members join, because agents={self.agents} has too few",)

    def _short_period_warning(self) -> tuple[str, ...]:
        """Warn if a probe cannot finish within one period."""
        longest_delay = self.latency * (1 if self.latency_model == "constant" else MAX_DELAY_FACTOR)
        needed = round(ROUND_TRIPS_PER_PERIOD * 2 * longest_delay, 6)
        if self.period >= needed:
            return ()
        return (f"period={self.period:g} is shorter than three round trips, so probes time out; try period={needed:g}",)
