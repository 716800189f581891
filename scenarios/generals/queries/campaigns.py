"""Classifies the generals as loyal or faulty, and compares the decisions of the loyal ones.

The paper has only one kind of fault: a general that was down counts as one of the m traitors, and so does one end of
each link that lost or delayed a message (§6, A1). If such faults bring the total above m, the algorithm guarantees
nothing, so the failure is reported but no invariant is violated. Too many actual traitors do violate them, since the
scenario exists to show that.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Sequence
from typing import cast

from scenarios.generals.protocol.general import COMMANDER, General, Status
from scenarios.generals.queries import counters
from scenarios.generals.queries.run import GeneralsRun


def participating_generals(sim: GeneralsRun, *statuses: Status) -> list[General]:
    """Return the generals that take part, commander first. If `statuses` are given, return only those that match."""
    generals = cast("list[General]", sim.agents[: sim.params.generals])
    return [general for general in generals if general.campaign.status in statuses] if statuses else generals


def is_beyond_guarantee(sim: GeneralsRun) -> bool:
    """Return whether crashes and lost messages have raised the number of faulty generals above the tolerated one."""
    faulty = participating_generals(sim, "traitor", "down", "omission")
    return len(participating_generals(sim, "traitor")) <= sim.params.tolerated_traitors < len(faulty)


def checked_generals(sim: GeneralsRun) -> list[General]:
    """Return the generals whose decisions are compared.

    These are the loyal ones. Beyond the guarantee, so few may be left that they agree trivially, so the generals with
    omission faults are included.
    """
    return (
        participating_generals(sim, "loyal", "omission")
        if is_beyond_guarantee(sim)
        else participating_generals(sim, "loyal")
    )


def is_order_missing(sim: GeneralsRun) -> bool:
    """Return whether the commander stopped before it sent the order of the latest campaign."""
    return not (sim.is_up(COMMANDER) or participating_generals(sim)[COMMANDER].campaign.sent)


def has_verdict(sim: GeneralsRun) -> bool:
    """Return whether the latest campaign has ended."""
    return counters.JUDGED.value(sim) == counters.CAMPAIGNS.value(sim)


def messages_sent(sim: GeneralsRun) -> int:
    """Return the number of messages that were sent in the latest campaign."""
    return sim.messages["sent"] - counters.SENT_BEFORE.value(sim)


def describe_disagreement(generals: Sequence[General]) -> str:
    """Name two lieutenants in `generals` that decided differently (IC1). Return "" if they all agree."""
    names = {general.campaign.decision: general.name for general in reversed(generals) if general.id != COMMANDER}
    return f"{names['attack']} attacks and {names['retreat']} retreats" if len(names) > 1 else ""


def describe_disobedience(generals: Sequence[General]) -> str:
    """Name a lieutenant that disobeyed the commander (IC2). Return "" if none did or it is not in `generals`."""
    order = next((general.campaign.decision for general in generals if general.id == COMMANDER), None)
    for general in generals:
        if order and general.campaign.decision != order:
            return f"the loyal commander ordered {order}, but {general.name} {general.campaign.decision}s"
    return ""


def failed_links(generals: Sequence[General]) -> set[tuple[int, int]]:
    """Return the (sender, receiver) pairs among `generals` between which a message was lost or late."""
    return {
        (sender.id, receiver.id)
        for sender in generals
        for message in sender.campaign.sent
        for receiver in generals
        if receiver.id not in message.path and message not in receiver.campaign.received.get(message.path, ())
    }


def generals_to_blame(links: Collection[tuple[int, int]]) -> list[int]:
    """Return a small set of generals that includes one end of every failed link in `links`.

    Any such set explains the losses. Finding the smallest is the vertex cover problem, so this takes the general with
    the most unexplained links until none is left, and then drops those that have become redundant. Senders win ties.
    """
    neighbours: defaultdict[int, set[int]] = defaultdict(set)
    for sender, receiver in links:
        neighbours[sender].add(receiver)
        neighbours[receiver].add(sender)
    as_sender = Counter(sender for sender, _ in links)
    unexplained = {general: len(others) for general, others in neighbours.items()}
    blamed = []
    while any(unexplained.values()):
        general = max(unexplained, key=lambda other: (unexplained[other], as_sender[other], other))
        blamed.append(general)
        del unexplained[general]
        for other in neighbours[general] & unexplained.keys():
            unexplained[other] -= 1
    for general in blamed.copy():
        if neighbours[general].issubset(blamed):
            blamed.remove(general)
    return blamed
