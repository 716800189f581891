"""The rule behind each line of Events. Each function sees the run just after its note."""

from collections.abc import Mapping
from typing import Any

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.declarations.notes import Note
from engine.runtime.events import KIND, SOURCE, Kind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.hooks import Points, Rule
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.gossip.checks.faults import LIE_SEPARATOR
from scenarios.gossip.commentary.why import exchanges
from scenarios.gossip.commentary.why.obstacles import describe_earlier_obstacles
from scenarios.gossip.commentary.why.trust import WARNING_RULE, explain_distrust
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.precedence import CERTIFICATE_RULE, ORIGIN_RULE, TEXT_RULE
from scenarios.gossip.queries import observed
from scenarios.gossip.queries.run import GossipEvidence
from scenarios.gossip.queries.tally import NO_SENDER, tally_of

RESURRECTION_RULE = "Without a death certificate, an agent takes a deleted update for a new one."

# Spreading


def _published(evidence: GossipEvidence, noted: Noted[notes.Rumour]) -> Points:
    sim, event = evidence.sim, evidence.event(noted.index)
    if event is not None and event[KIND] == Kind.TIMER:
        yield by_rule(
            f"Every {exchanges.format_seconds(sim.params.update_interval)} (update_interval), a random running agent "
            f"publishes a version of {noted.data.key} that supersedes all others."
        )
    yield by_rule(exchanges.exchange_rule(sim), f"At first, only {sim.names[noted.agent]} had this one.")


def _reached_some(evidence: GossipEvidence, noted: Noted[observed.Known]) -> Points:
    yield by_rule(exchanges.exchange_rule(evidence.sim), "So each receiver also passes the update on.")


def _reached_all(evidence: GossipEvidence, noted: Noted[Any]) -> Points:
    """Yield how the last agent has received the update of `noted`, and what has delayed that."""
    sim, key, version = evidence.sim, noted.data.key, noted.data.version
    name, rule = sim.names[noted.agent], exchanges.exchange_rule(sim)
    update = next((one for one in tally_of(sim).tracked if one.version[:2] == (key, version)), None)
    receipt = update.receipts.get(noted.agent) if update else None
    if isinstance(noted.data, observed.Agreed) and LIE_SEPARATOR in noted.data.text:
        yield by_rule(TEXT_RULE, f"{name} was the last to store it.")
        return
    if update is None or receipt is None or receipt.sender == NO_SENDER:
        yield by_rule(rule, f"{name} was the last to store the update{_sender_of(evidence, noted)}.")
        return
    yield by_rule(
        rule,
        f"{exchanges.describe_publication(sim, update)}. The last to store it, {name}, received "
        f"{'a later one' if receipt.later_version else 'it'} from {sim.names[receipt.sender]} at "
        f"{format_moment(receipt.received_at)}.",
    )
    earlier = list(describe_earlier_obstacles(evidence, update, noted.agent))
    yield from earlier or exchanges.disturbed_deliveries(evidence, update, [noted.agent])


def _sender_of(evidence: GossipEvidence, noted: Noted[Any]) -> str:
    """Return a suffix with the sender of the message that led to `noted`, if a message did."""
    event = evidence.event(noted.index)
    return f", from {evidence.sim.names[event[SOURCE]]}" if event and event[KIND] == Kind.DELIVER else ""


def _interrupted(evidence: GossipEvidence, noted: Noted[observed.Interrupted]) -> Points:
    interval = exchanges.format_seconds(evidence.sim.params.update_interval)
    yield by_rule(f"A new version replaces the rumour every {interval}, even while it still spreads.")


def _died_out(evidence: GossipEvidence, noted: Noted[observed.Cold]) -> Points:
    sim, cold, time = evidence.sim, noted.data, format_moment(noted.time)
    if sim.lifecycle.is_alive(noted.agent):
        end = f"By {time}, no live agent was spreading {cold.key}, and no message carried it."
        yield by_rule(exchanges.interest_rule(sim), end)
    else:
        yield by_rule(exchanges.SOURCE_RULE, f"The last spreader, {sim.names[noted.agent]}, stopped at {time}.")
    update = next((one for one in tally_of(sim).tracked if one.version[:2] == (cold.key, cold.version)), None)
    if update is not None and (missing := exchanges.lacking(sim, update)):
        deliveries = exchanges.deliveries(evidence, update, missing)
        if deliveries.messages:
            yield deliveries
        elif deliveries.is_complete:
            yield by_rule("Agents choose their peers at random.", f"No agent had sent it to {evidence.names(missing)}.")


def _concurrent_version(evidence: GossipEvidence, noted: Noted[observed.ConcurrentVersion]) -> Points:
    author, rival = evidence.sim.names[noted.agent], evidence.sim.names[noted.data.publisher]
    rule = "An agent numbers a new version after the one that it holds."
    yield by_rule(rule, f"{author} had not received the version of {rival}.")
    yield by_rule(ORIGIN_RULE)


# Deletion


def _deleted(evidence: GossipEvidence, noted: Noted[notes.Deleted]) -> Points:
    if noted.data.has_certificate:
        yield by_rule(CERTIFICATE_RULE)
    else:
        holders = plural(tally_of(evidence.sim).update(noted.data.key).holders, "other live agent")
        yield by_rule(RESURRECTION_RULE, f"{holders} still had it.")


def _deleted_everywhere(evidence: GossipEvidence, noted: Noted[observed.DeletedEverywhere]) -> Points:
    name = evidence.sim.names[noted.agent]
    yield by_rule(CERTIFICATE_RULE, f"{name} was the last to store it{_sender_of(evidence, noted)}.")


def _certificate_expired(evidence: GossipEvidence, noted: Noted[observed.CertificateExpired]) -> Points:
    last = f"{evidence.sim.names[noted.agent]} was the last to discard it, at {format_moment(noted.time)}."
    yield by_rule(exchanges.expiry_rule(evidence.sim), last)


def _resurrected(evidence: GossipEvidence, noted: Noted[observed.Resurrected]) -> Points:
    sim, key = evidence.sim, noted.data.key
    discards = [one for one in evidence.notes(notes.Discarded) if one.agent == noted.agent and one.data.key == key]
    what = "its expired certificate" if sim.params.death_certificates else "its copy"
    when = f" at {format_moment(discards[-1].time)}" if discards else ""
    yield by_rule(
        RESURRECTION_RULE,
        f"{sim.names[noted.agent]} discarded {what}{when}, and received {key} again at {format_moment(noted.time)}"
        f"{_sender_of(evidence, noted)}.",
    )


# Membership and trust


def _distrusted(evidence: GossipEvidence, noted: Noted[observed.FirstDistrust | observed.Shunned]) -> Points:
    yield from explain_distrust(evidence, noted.agent, noted.data.other)


def _warned(evidence: GossipEvidence, noted: Noted[notes.Warned]) -> Points:
    yield from explain_distrust(evidence, noted.agent, noted.data.peer)


def _warnings_believed(evidence: GossipEvidence, noted: Noted[notes.WarningsBelieved]) -> Points:
    names, data = evidence.sim.names, noted.data
    yield by_rule(
        WARNING_RULE, f"The second warning, from {names[data.second]}, arrived at {format_moment(noted.time)}."
    )
    warnings = [one for one in evidence.notes(notes.Warned) if (one.agent, one.data.peer) == (data.second, data.peer)]
    yield from warnings[-1:]


RULES: Mapping[type[Note], Rule] = {
    notes.Rumour: _published,
    observed.Known: _reached_some,
    observed.HalfKnow: _reached_some,
    observed.AllKnow: _reached_all,
    observed.AllKnowAgain: _reached_all,
    observed.AllHaveVersion: _reached_all,
    observed.Agreed: _reached_all,
    observed.Interrupted: _interrupted,
    observed.Cold: _died_out,
    observed.ConcurrentVersion: _concurrent_version,
    notes.Deleted: _deleted,
    observed.DeletedEverywhere: _deleted_everywhere,
    observed.CertificateExpired: _certificate_expired,
    observed.Resurrected: _resurrected,
    observed.FirstDistrust: _distrusted,
    observed.Shunned: _distrusted,
    notes.Warned: _warned,
    notes.WarningsBelieved: _warnings_believed,
}
