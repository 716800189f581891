"""Compares the names and numbers in each stop of gossip with the agents' state and the trace."""

from engine.runtime.stories.opening import Opening
from engine.views.messages.traffic import recent_messages
from scenarios.common.silence import can_exchange
from scenarios.gossip.commentary.stories.spreading import Spreading
from scenarios.gossip.protocol import notes
from scenarios.gossip.queries import propagation
from scenarios.gossip.queries.reach import has_died_out
from tests.support.moments import notes_of
from tests.support.stop_facts import assert_gives, checked_stops, names_in


def true_stops(sim, arrivals):
    """Yield each stop while the run stands there, after checking it. Skip the first stops that the engine words."""
    own = (one for one in arrivals if not (isinstance(one.story, Opening) and one.told.is_opening))
    for one in checked_stops(sim, own, {}):
        story, stop, stage = one.story, one.stop, one.source.partition(".")[2]
        is_late = one.told.time < sim.now  # as the first stop of a script's command can be
        check = BY_SOURCE.get(one.source) or BY_SOURCE.get(stage)
        if isinstance(story, Spreading) and stop.is_ending and stage != "open":
            check = _ending
        if check and not (is_late or one.told.is_missed):
            check(sim, story, stop)
        assert not stop.invariant or stop.invariant in sim.invariant_checker.broken
        if getattr(story, "update", None) and story.keeps_view:
            assert propagation.followed_update(sim) == story.update.version
        yield one


def live(sim):
    return [agent for agent in sim.agents if sim.lifecycle.is_alive(agent.id)]


def running(sim):
    return [agent for agent in sim.agents if sim.is_up(agent.id)]


def entry_of(agent, key):
    """Return the agent's entry, even if it takes effect only in the next round."""
    return agent.deferred.get(key) or agent.facts.get(key)


def holders(sim, key, version):
    return [agent for agent in live(sim) if (entry := entry_of(agent, key)) and entry.version >= version]


def receipts(sim, key, version):
    return [note for note in notes_of(sim, notes.Heard) if note.data.key == key and note.data.version >= version]


def count_misled(sim, key, version=1):
    return sum(", says" in entry_of(agent, key).text for agent in holders(sim, key, version) if agent.mode == "honest")


def _reached(sim, story):
    """Return the live agents that have the story's update or a later version, but not a concurrent one."""
    key, version, origin = story.update.version
    entries = {agent: entry_of(agent, key) for agent in holders(sim, key, version)}
    return [agent for agent, entry in entries.items() if entry.version > version or entry.origin == origin]


def _assert_published(sim, stop, version):
    assert_gives(stop.text, sim.names[version.origin], version.name)
    assert tuple(version) in [(note.data.key, note.data.version, note.agent) for note in notes_of(sim, notes.Rumour)]


def _publication(sim, story, stop):
    _assert_published(sim, stop, story.update.version)


def _coverage(sim, story, stop):
    assert_gives(stop.text, story.update.version.name, len(_reached(sim, story)), len(live(sim)))


def _ending(sim, story, stop):
    if story.rival:
        _assert_published(sim, stop, story.rival)
        return
    version, reached = story.update.version, _reached(sim, story)
    others = [agent for agent in running(sim) if agent not in reached]
    senders = [agent for agent in running(sim) if agent in reached and agent.mode != "silent"]
    if not others:
        is_flawed = stop.tone == "bad" or (story.overwritten and not story.update.is_superseded)
        assert_gives(stop.text, version.name, *[len(running(sim))] * (not is_flawed))
        assert stop.tone != "bad" or count_misled(sim, version.key, version.version)
    elif has_died_out(sim, story.update):
        assert not any(version.key in agent.hot for agent in senders) and stop.tone == "warn"
        _coverage(sim, story, stop)
    elif senders:
        links = [(one.id, other.id) for one in senders for other in others]
        assert not any(sim.topology.connected(*link) and can_exchange(sim, *link) for link in links)
        assert stop.tone == "warn"
        _coverage(sim, story, stop)
    else:
        had = list(story.update.receipts)
        assert_gives(stop.text, version.name, sim.names[had[0]] if len(had) == 1 else len(had))


def _repair(sim, story, stop):
    if story.update is None:
        assert all(agent.facts == running(sim)[0].facts for agent in running(sim))
    elif not stop.is_ending:
        _coverage(sim, story, stop)


def _restart(sim, story, stop):
    assert not {agent.id for agent in _reached(sim, story)} & set(story.behind)


def _marked_receipt(sim, story, stop):
    receiver, (key, version, _) = story.marked_receiver, story.update.version
    assert receiver in [note.agent for note in receipts(sim, key, version) if note.time >= story.start]
    assert_gives(stop.text, key, sim.names[receiver], sim.names[story.update.receipts[receiver].sender])


def _crossing(sim, story, stop):
    _marked_receipt(sim, story, stop)
    assert story.change.reconnects(story.update.receipts[story.marked_receiver].sender, story.marked_receiver)


def _named(sim, stop):
    return {sim.ids[name] for name in names_in(stop.text) if name in sim.ids}


def _lost_message(sim, story, stop):
    lost = [{one.source, one.target} for one in recent_messages(sim, story.start) if one.fate == "lost"]
    assert _named(sim, stop) in lost and len(_named(sim, stop) & story.update.receipts.keys()) == 1


def _late_message(sim, story, stop):
    assert _named(sim, stop) in [{agent, receipt.sender} for agent, receipt in story.update.receipts.items()]


def _accepted_lie(sim, story, stop):
    heard = stop.note.data
    assert_gives(stop.text, sim.names[stop.note.agent], f"{heard.key} v{heard.version}", names_in(heard.text)[-1])


def _spread_lie(sim, story, stop):
    key, version, _ = story.update.version
    assert_gives(stop.text, story.update.version.name, count_misled(sim, key, version))


def _spread_invention(sim, story, stop):
    assert_gives(stop.text, sum(agent.mode == "honest" for agent in holders(sim, story.update.version.key, 1)))


BY_SOURCE = {  # a stage alone stands for every story that has it
    "publication": _publication,
    "half": _coverage,
    "Loss.instance": _lost_message,
    "Delay.instance": _late_message,
    "Repair.open": _repair,
    "Heal.open": _repair,
    "Heal.crossing": _crossing,
    "Restart.open": _restart,
    "Restart.catch_up": _marked_receipt,
    "Lie.accepted_lie": _accepted_lie,
    "Lie.outcome": _spread_lie,
    "Invention.outcome": _spread_invention,
}
