"""A model of transfers between accounts.

Each account is a separate key, so a transfer is two operations with the same times: `pay` on the payer's account and
`receive` on the payee's. Whether both take effect at the same instant is not checked, because that would mean trying
every subset of the pending transfers.
"""

from collections.abc import Hashable, Sequence
from typing import Any

from engine.checkers.models import UNKNOWN, Model


class Account(Model, frozen=True):
    """A balance, initially 0. The state is its lowest and highest possible value.

    `receive N` adds N. `pay N` subtracts N if the balance covers it, and returns whether it did. `may-receive N` is a
    transfer signed by a Byzantine client, which may or may not arrive.
    """

    initial: Hashable = (0, 0)

    def outcomes(self, state: Any, call: str, argument: Any, result: Any) -> Sequence[Any]:
        lowest, highest = state
        if call != "pay":
            return [(lowest + argument if call == "receive" else lowest, highest + argument)]
        paid = [(max(0, lowest - argument), highest - argument)] if highest >= argument else []
        refused = [state] if lowest < argument else []
        if result is UNKNOWN:
            return paid + refused
        return paid if result else refused

    def only_looks(self, call: str, result: Any) -> bool:
        return result is False
