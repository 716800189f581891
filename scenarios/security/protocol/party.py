"""A party of the secret computation: the addition of Ben-Or, Goldwasser and Wigderson (1988).

Each party shares its number and its vote. The sum of the shares that a party holds is its share of the totals, and only
those are revealed.
"""

from engine.declarations.display import AgentDisplay, Field, Formatter
from scenarios.security.protocol import messages as m
from scenarios.security.protocol import notes
from scenarios.security.protocol.crypto import shamir
from scenarios.security.protocol.decisions import DeniedError
from scenarios.security.protocol.params import SecurityParams
from scenarios.security.protocol.principal import Principal

Pair = tuple[int, int]
"""A number and a vote, or a share of each."""

STAGES: tuple[m.Stage, ...] = ("input", "total")
MAX_RANDOM_INPUT = 99


def x_of(party: int) -> int:
    """Return the point at which the party with this id holds its shares."""
    return party - m.FIRST_MEMBER + 1


def _format_pair(pair: Pair | None, _: Formatter) -> str:
    return "none" if pair is None else f"number {pair[0]}, vote {pair[1]}"


def _format_parties(shares: dict[int, Pair], formatter: Formatter) -> str:
    return formatter.text(list(shares), "agent")


class Party(Principal):
    """A participant with a secret number and a secret vote. A party that joins later only looks on."""

    durable = (*Principal.durable, "secret", "dealt", "shares", "totals")
    display = AgentDisplay(
        Field("secretInput", "its private input, which it never sends", "secret", _format_pair),
        Field("inputShares", "parties whose secret it has a share of", "shares", _format_parties),
        Field("totalShares", "parties whose share of the sum it has", "totals", _format_parties),
        Field("result", "the reconstructed sums of all inputs", format=_format_pair),
        *Principal.display.fields,
    )

    def __init__(self, params: SecurityParams) -> None:
        super().__init__(params)
        self.secret: Pair | None = None
        self.dealt: dict[int, Pair] = {}  # shares of the own secret, by holder
        self.shares: dict[int, Pair] = {}  # shares of the parties' secrets, by dealer
        self.totals: dict[int, Pair] = {}  # shares of the totals, by holder
        self.acknowledged: dict[int, int] = {}  # the number of stages that each peer has confirmed
        self.result: Pair | None = None
        self.is_done = False

    @property
    def members(self) -> range:
        """The ids of the parties that take part."""
        return range(m.FIRST_MEMBER, m.FIRST_MEMBER + self._params.parties)

    def on_start(self) -> None:
        if self.id not in self.members:
            return
        if self.secret is None:
            numbers, votes, index = self._params.given_inputs(), self._params.given_votes(), x_of(self.id) - 1
            number = numbers[index] if numbers else self.rng.between(0, MAX_RANDOM_INPUT)
            self.secret = number, votes[index] if votes else self.rng.below(2)
        if not self.dealt:  # shares of two polynomials would not fit together, so a party deals only once
            self.deal(self.secret)
        self._advance()

    def deal(self, secret: Pair) -> None:
        """Split `secret` into a share for each party."""
        params = self._params
        numbers, votes = [shamir.share(value, params.threshold, params.parties, self.rng) for value in secret]
        self.dealt = {party: (numbers[x_of(party)], votes[x_of(party)]) for party in self.members}
        self.shares[self.id] = self.dealt[self.id]

    def serve(self, packet: m.Call, body: m.Body) -> m.Result | None:
        if not isinstance(body, m.Share) or packet.source not in self.members or self.id not in self.members:
            return None
        received = self.shares if body.stage == "input" else self.totals
        if packet.source in received:
            self.deny(packet, DeniedError("replay_protection", "already received"), body)
        else:
            received[packet.source] = body.number, body.vote
            self.allow(packet, body, "member")
            self._advance()
        return m.Result(body.nonce)

    def answered(self, peer: int, result: m.Result) -> None:
        self.acknowledged[peer] = result.nonce + 1
        self._send_next(peer)

    def _advance(self) -> None:
        if self.id not in self.totals and len(self.shares) == len(self.members):
            numbers, votes = zip(*self.shares.values(), strict=True)
            self.totals[self.id] = sum(numbers) % shamir.PRIME, sum(votes) % shamir.PRIME
        for peer in self.members:
            if peer != self.id and peer not in self.calls:
                self._send_next(peer)
        if not self.is_done:
            self._reconstruct()

    def _send_next(self, peer: int) -> None:
        stage = self.acknowledged.get(peer, 0)
        if stage == 0:
            self.call(peer, m.Share(stage, STAGES[stage], *self.dealt[peer]))
        elif stage == 1 and self.id in self.totals:
            self.call(peer, m.Share(stage, STAGES[stage], *self.ctx.choose("total", self.totals[self.id])))

    def _reconstruct(self) -> None:
        total, yes = [self.decode({x_of(party): pair[part] for party, pair in self.totals.items()}) for part in (0, 1)]
        if total is not None and yes is not None:
            self.result, self.is_done = (total, yes), True
            self.ctx.note(notes.Computed(total, yes))
        elif len(self.totals) == len(self.members):
            self.is_done = True
            self.ctx.note(notes.Inconsistent())

    def decode(self, points: shamir.Points) -> int | None:
        """Return the total that the shares in `points` determine although some may be false, or None."""
        return shamir.decode(points, self._params.threshold)
