"""The parameters of the security scenario."""

import re
from collections.abc import Collection
from typing import Annotated, Literal, Self, get_args

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.errors import ParameterError, abbreviate
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param

Attack = Literal["none", "eavesdrop", "replay", "alter", "impersonate", "stolen-key"]
ATTACKS: tuple[Attack, ...] = get_args(Attack)
MPC_ATTACKS = ("none", "eavesdrop", "replay", "alter")
DEFENCES = ("encryption", "signatures", "replay_protection", "access_control")
"""The parameters that enable the checks of a request, in the order of those checks."""

MAX_INPUT = 1_000_000
MIN_PARTIES, MAX_PARTIES = 3, 30
TASK_LIFETIME_S = 30.0

_REPLAY_HELP = "deny a task that has expired or whose nonce is known; unlike real Noise, the channel accepts copies"
_MODE_HELP = "tasks: clients read and write records on workers; mpc: parties compute a sum and a vote in secret"
_REVOKE_HELP = "time from the theft of a key to the revocation of its certificate; 0: never"
_THRESHOLD_HELP = "t: the most parties that may pool their shares without learning an input; fewer than half"


class SecurityParams(NetworkParams, frozen=True, kw_only=True):
    """The attack, the defences and the workload."""

    mode: Annotated[Literal["tasks", "mpc"], param(_MODE_HELP)] = "tasks"
    attack: Annotated[Attack, param("what the adversary, which controls the broker, does")] = "none"
    signatures: Annotated[bool, param("sign every message, and check certificates and their revocation")] = True
    encryption: Annotated[bool, param("encrypt end to end, after a Noise XX handshake")] = True
    replay_protection: Annotated[bool, param(_REPLAY_HELP)] = True
    access_control: Annotated[bool, param("require a token whose role and caveats permit the task")] = True
    clients: Annotated[int, param("number of clients; odd ones are nurses, even ones doctors", low=1, high=500)] = 3
    workers: Annotated[int, param("number of workers; each holds four records", low=1, high=200)] = 2
    tasks: Annotated[int, param("tasks that each client generates; 0: no limit", low=0, high=100_000)] = 8
    rate: Annotated[float, param("tasks per second from each client; 0: none", low=0.0, high=50.0)] = 0.5
    revoke_after: Annotated[float, param(_REVOKE_HELP, unit="s", low=0.0, high=3600.0)] = 6.0
    retention: Annotated[float, param("time for which a worker may keep data", unit="s", low=0.1, high=86400.0)] = 10.0
    parties: Annotated[int, param("number of parties; at least 2t + 1", low=MIN_PARTIES, high=MAX_PARTIES)] = 5
    threshold: Annotated[int, param(_THRESHOLD_HELP, low=1, high=14)] = 1
    inputs: Annotated[
        str, param("each party's secret number, such as 30,50,20, instead of random ones", is_input=True)
    ] = ""
    votes: Annotated[
        str, param("each party's secret vote, such as yes,no,yes, instead of random ones", is_input=True)
    ] = ""
    topology: Annotated[str, param("links in the network drawing; all requests pass through the broker")] = "star"

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("clients", "workers", "tasks", "rate", "retention", unless={"mode": "tasks"}),
        Ignored("replay_protection", "access_control", unless={"mode": "tasks"}),
        Ignored("parties", "threshold", "inputs", "votes", unless={"mode": "mpc"}),
        Ignored("revoke_after", unless={"attack": "stolen-key", "signatures": True}, commands=("attack",)),
        Ignored("tasks", when={"rate": 0.0}),
    )

    @property
    def timeout_us(self) -> int:
        """The time that a request waits for its response. A round trip through the broker crosses four links."""
        return round((0.5 + 6 * self.latency) * SECOND)

    @property
    def lifetime_us(self) -> int:
        """The time for which a task and its token are valid. It allows for a handshake and a few retries."""
        return round((TASK_LIFETIME_S + 100 * self.latency) * SECOND)

    @property
    def retention_us(self) -> int:
        return round(self.retention * SECOND)

    def check_mpc(self) -> None:
        """Raise ParameterError if the parameters of the secret computation do not fit together."""
        if self.attack not in MPC_ATTACKS:
            raise ParameterError(f"attack={self.attack} needs mode=tasks; with mode=mpc, use {', '.join(MPC_ATTACKS)}")
        if self.parties < 2 * self.threshold + 1:
            raise ParameterError(
                f"threshold={self.threshold} needs at least {2 * self.threshold + 1} parties, but there are "
                f"{self.parties}; add parties or lower the threshold"
            )
        self.given_inputs()
        self.given_votes()

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        """Default to one party for each of the given inputs or votes."""
        count = len(_words(self.inputs or self.votes))
        if self.mode == "mpc" and "parties" not in explicit and MIN_PARTIES <= count <= MAX_PARTIES:
            return replace(self, parties=count)
        return self

    def given_inputs(self) -> list[int]:
        """Return the numbers in `inputs`. Raise ParameterError if they are invalid."""
        words = self._one_per_party("inputs", self.inputs)
        if not all(re.fullmatch("[0-9]{1,7}", word) and int(word) <= MAX_INPUT for word in words):
            raise ParameterError(f"inputs={abbreviate(self.inputs)} is invalid: use whole numbers, 0 to {MAX_INPUT}")
        return [int(word) for word in words]

    def given_votes(self) -> list[int]:
        """Return 1 for each yes in `votes` and 0 for each no. Raise ParameterError if they are invalid."""
        words = self._one_per_party("votes", self.votes)
        if not set(words) <= {"yes", "no", "1", "0"}:
            raise ParameterError(f"votes={abbreviate(self.votes)} is invalid: each vote must be yes or no")
        return [int(word in ("yes", "1")) for word in words]

    def _one_per_party(self, name: str, text: str) -> list[str]:
        words = _words(text)
        if text and len(words) != self.parties:
            raise ParameterError(
                f"{name}={abbreviate(text)} is invalid: give one value for each of the {self.parties} parties, "
                f"not {len(words)}, or set parties ({MIN_PARTIES} to {MAX_PARTIES})"
            )
        return words


def _words(text: str) -> list[str]:
    return text.lower().replace(",", " ").split()
