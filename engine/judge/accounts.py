"""Transfers between accounts as a history. Each account is a key by itself, so a transfer is two operations with the
same times: `pay` at the payer's, `receive` at the payee's. That both take effect at the same moment is not judged: for
that one would have to try each subset of all transfers that are under way."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import Any

from engine.judge.models import UNKNOWN, Model


class Account(Model, frozen=True):
    """Money, none at first: `receive N` adds to it; `pay N` takes from it if there is enough, and says whether there
    was. `may-receive N` is what a liar has signed, which comes or does not; so the state is the least and the most that
    can be there."""

    initial: Hashable = (0, 0)

    def outcomes(self, state: Any, call: str, argument: Any, result: Any) -> Sequence[Any]:
        least, most = state
        if call != "pay":
            return [(least + argument if call == "receive" else least, most + argument)]
        paid = [(max(0, least - argument), most - argument)] if most >= argument else []
        refused = [state] if least < argument else []
        return paid + refused if result is UNKNOWN else paid if result else refused

    def only_looks(self, call: str, result: Any) -> bool:
        return result is False
