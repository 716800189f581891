"""Compares the stages in Events with the trace, without the code that finds them."""

import re

from engine.base.viewdata.story_lines import stage_of

_KINDS = {
    "pbft": {"detection": {"view-change"}, "response": {"new-view"}, "work": {"answered"}},
    "raft": {"detection": {"stands"}, "response": {"elected"}, "work": {"answered"}},
    "auction": {
        "detection": {"lease-lost"},
        "response": {"awarded", "took-over"},
        "work": {"delivered", "awarded", "paid"},
    },
    "scaling": {"response": {"dead", "ejected", "reconciled"}, "work": {"done", "ready"}},
    "pow": {"detection": {"fork"}, "response": {"reorg"}, "work": {"adopted"}},
    "gossip": {"response": {"rumour"}, "work": {"agreed", "all-have-version", "cold", "heard"}},
}
STAGED_DEMOS = tuple(_KINDS)


def check_stages(sim, lines):
    """Assert that each stage among the `lines` is in the trace, and that no change of the leader lacks one."""
    period = sim.fault_log.periods[-1]
    notes = [note for note in sim.trace.notes if note.index > period.events]
    by_serial = {note.serial: note for note in notes}
    kinds, told = _KINDS[sim.scenario.name], []
    for line in lines:
        if stage_of(line) in ("", "change"):
            continue
        note = by_serial[line.note]
        assert (line.time, line.index) == (note.time, note.index)
        assert note.kind in kinds[stage_of(line)]
        _check_against_earlier(sim, note, told, notes)
        told.append(note)
        _check_names(sim, line.brief, told)
    if sim.scenario.name in ("pbft", "raft"):
        detected = next((note for note in notes if note.kind in kinds["detection"]), None)
        if detected and (period.end is None or detected.time <= period.end.time):
            responses = [note for note in notes if note.kind in kinds["response"] and note.serial > detected.serial]
            assert all(note in told for note in responses[:1])


def _check_names(sim, sentence, told):
    """Assert that each agent in `sentence` has made a note of the story so far, or is named in one."""
    values = {value for note in told for value in (note.agent, *dict(note.data.items()).values()) if _is_name(value)}
    for word in re.findall(r"[\w-]+", sentence):
        if word in sim.ids and word != "coordinator":
            assert word in values or sim.ids[word] in values, sentence


def _is_name(value):
    return isinstance(value, int | str)


def _check_against_earlier(sim, note, told, notes):
    """Assert what the sentence about `note` claims of the stages that were `told` before it."""

    def earlier(*kinds):
        return [other for other in told if other.kind in kinds]

    def is_first_after(other):
        return note is next(one for one in notes if one.kind == note.kind and one.serial > other.serial)

    def is_first_after_repair():
        repaired = max([span.end_time for span in sim.fault_log.spans.between(0, note.time)])
        return note is next(one for one in notes if one.kind == note.kind and one.time >= repaired)

    match note.kind:
        case "answered":
            assert any(map(is_first_after, earlier("new-view", "elected")))
        case "delivered":
            assert note.data.task in [other.data.task for other in earlier("awarded")]
        case "awarded" | "paid":
            lost = [other.data.task for other in earlier("lease-lost")]
            assert note.data.task in lost or note.agent in [other.agent for other in earlier("took-over")]
        case "done":
            reclaimed = [task for other in earlier("dead") for task in other.data.reclaimed]
            assert note.data.task in reclaimed or any(map(is_first_after, earlier("ejected")))
        case "reorg":
            assert any(note.data.height - note.data.depth <= other.data.height for other in earlier("fork"))
        case "adopted":
            assert earlier("reorg")
        case "ready":
            assert earlier("reconciled")
        case "agreed" if not sim.fault_log.spans.between(note.time, note.time):
            assert note.data.version in [other.data.version for other in earlier("rumour")] or is_first_after_repair()
        case "agreed" | "all-have-version" | "cold" | "heard":
            assert note.data.version in [other.data.version for other in earlier("rumour")]
