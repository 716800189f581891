"""Liquid democracy: a voter may delegate its vote to another voter, who may delegate it again (Ford 2002)."""

from collections.abc import Mapping


def resolve_delegations(delegates: Mapping[int, int]) -> tuple[dict[int, int], list[list[int]]]:
    """Return the proxy who finally votes for each voter, and the delegation cycles.

    `delegates` maps each voter to its delegate, or to itself if it votes directly. A voter has no proxy if its chain
    enters a cycle or ends at a voter without a ballot (Christoff & Grossi 2017).
    """
    proxies: dict[int, int | None] = {voter: voter for voter, delegate in delegates.items() if voter == delegate}
    cycles = []
    for voter in delegates:
        chain: dict[int, int] = {}  # each voter on the chain, with its position
        while voter in delegates and voter not in proxies and voter not in chain:
            chain[voter] = len(chain)
            voter = delegates[voter]
        if voter in chain:
            cycles.append(list(chain)[chain[voter] :])
        proxies |= dict.fromkeys(chain, proxies.get(voter))
    return {voter: proxy for voter, proxy in proxies.items() if proxy is not None}, cycles
