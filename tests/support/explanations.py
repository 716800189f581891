"""Compares the explanation of a violation with the run."""

import pickle
import re
import time
from pathlib import Path
from typing import Any

from app.runs.cause_search.explainer import Explainer
from app.runs.recordings.loader import open_own
from app.runs.recordings.replay import start_replay
from app.runs.rewinding.history import History
from engine.base.duration import SECOND
from engine.declarations.labels import label_of
from engine.tools.explanation.violations.builder import ViolationReport
from engine.tools.explanation.violations.states import is_equal
from engine.tools.explanation.violations.symptom import symptom_of
from scenarios.launch import launch

_MISSED = re.compile(r"(?P<sender>\S+)'s (?P<label>\S+).* to (?P<receiver>\S+) is (?P<fate>(dropped|queued) .*)")
_RECEIVED = re.compile(r"(?P<receiver>\S+) receives (?P<label>\S+).*? from (?P<sender>[\w-]+(, [\w-]+(?=,))*)")
_ANSWERED = re.compile(r"(?P<sender>\S+) (acknowledges|answers) (?P<receiver>\w+)")
_FATES = {
    "cut": "dropped by the partition",
    "lost": "dropped by the (loss|drop) fault",
    "dropped": r"dropped because \S+ is down",
    "held": "queued by the freeze",
}


def replayed(recording: Path) -> History:
    """Return the history of a recording, at its end."""
    history = start_replay(open_own(str(recording))[0])
    history.go_to(history.branch.events)
    return history


def played(scenario, params, seed, script, seconds) -> History:
    history = History(launch(scenario, params, seed, script), time.perf_counter)
    history.go_to_time(round(seconds * SECOND))
    return history


def checked_summary(history: History, invariant: str) -> list[str]:
    """Return the sentences of the evidence of `checked_report`, without the list around it."""
    return [text for _, text in checked_report(history, invariant, with_list=False).summary]


def selected_texts(report: ViolationReport) -> list[str]:
    return [text for event, text in report.summary if event.index in report.selected]


def checked_report(history: History, invariant: str, *, with_list: bool = True) -> ViolationReport:
    """Return the explanation, after comparing each event's agents, type, fate and lack of effect with the run."""
    digest = history.sim.digest
    explanation = Explainer(history, symptom_of(history.sim, invariant)).finish(with_list=with_list)
    assert history.sim.digest == digest
    assert explanation.summary and len(explanation.selected) <= 12
    for shown, text in explanation.details:
        event = history.event(shown.index)
        assert (event.time, event.kind, event.summary) == (shown.time, shown.kind, shown.summary)
        assert "root cause" not in text
        if text.startswith("Fault: "):
            command = str(event.message)  # it has a message by number, which the user may have named
            assert event.kind == "command" and text.startswith(f"Fault: {re.sub(r' m[0-9]+.*', '', command)}")
        elif match := _MISSED.match(text) or _RECEIVED.match(text) or _ANSWERED.match(text):
            stated = match.groupdict()
            assert event.peer in stated["sender"].split(", ") or " more, " in text, text
            assert event.agent == stated["receiver"], text
            assert stated.get("label") in (None, label_of(event.transmitted)), text
            assert re.match(_FATES[event.kind], stated["fate"]) if "fate" in stated else event.kind == "deliver", text
    for shown, text in explanation.summary:
        if "State unchanged" in text:
            before, after = (_state_at(history, index, shown.agent_id) for index in (shown.index - 1, shown.index))
            assert all(is_equal(before[name], after[name]) for name in after), text
    return explanation


def _state_at(history: History, index: int, agent: int) -> dict[str, Any]:
    return pickle.loads(pickle.dumps(history.simulation_at(index).agents[agent].state()))


def assert_tells(sentences: list[str], *patterns: str) -> None:
    """Assert that sentences start with the `patterns`, in this order. A pattern may refer to earlier groups."""
    text = "\n".join(sentences)
    assert re.search("^" + r".*\n(?:.*\n)*?".join(patterns), text, re.MULTILINE), text
