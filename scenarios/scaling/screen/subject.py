"""Marks a task and its workers in the timelines: the selected task, or else the subject of the story."""

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from engine.base.tone import Tone
from engine.base.viewdata.main_view import Lifeline, Lifelines, LifeState, StateSpan
from scenarios.scaling.commentary.stories.network import NetworkStory
from scenarios.scaling.commentary.stories.normal_case import OneSpike
from scenarios.scaling.commentary.stories.workers import NO_TASK, Attempt, WorkerStory
from scenarios.scaling.protocol import notes
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

SUBJECT_TONE: Tone = "violet"
TASK_GLYPH = "█"


class Subject(NamedTuple):
    """A task, the attempts at it, and the note for each worker that must have a row. A note may be empty."""

    task: int
    attempts: Sequence[Attempt]
    roles: dict[int, str]


def subject_of(sim: ScalingRun, task: int) -> Subject:
    """Return the selected `task` with its latest attempt. For `NO_TASK`, return the subject of the story."""
    story = sim.fault_log.stories.current
    if isinstance(story, WorkerStory) and task in (NO_TASK, story.task):
        workers = [story.worker, *[attempt.worker for attempt in story.attempts], story.replacement]
        workers += [story.result.data.worker] if story.result else []
        return Subject(story.task, story.attempts, {one: _role(sim, story, one) for one in workers if one is not None})
    if not task and isinstance(told := sim.fault_log.normal_case.current, OneSpike):
        added = [one.id for one in cluster.ready_workers(sim) if sim.lifecycle.joined.get(one.id, 0) > told.spike_start]
        return Subject(NO_TASK, (), dict.fromkeys(added, "added for the spike"))
    if not task:
        roles = {story.worker: f"waited on task {story.task}"} if isinstance(story, NetworkStory) and story.task else {}
        return Subject(NO_TASK, (), roles)
    holders = [one for one in cluster.workers(sim) if one.task and one.task.task == task]
    done = [note for note in sim.trace.notes if isinstance(note.data, notes.Done) and note.data.task == task]
    attempts = [Attempt(one.id, one.started_at) for one in holders if sim.is_up(one.id)]
    attempts += [Attempt(note.data.worker, note.time - note.data.service, note.time) for note in done]
    return Subject(task, attempts, {one.worker: f"{'finished' if one.end else 'runs'} task {task}" for one in attempts})


def with_subject(part: Lifelines, subject: Subject) -> Lifelines:
    """Return `part` with the attempts at the subject's task, and with each of its workers' roles as a note."""
    lines = tuple([_marked_line(part, subject, line) if subject.roles.get(line.id) else line for line in part.lines])
    task = LifeState(TASK_GLYPH, f"task {subject.task}", SUBJECT_TONE)
    return replace(part, lines=lines, legend=(*part.legend, task), others=(*part.others, 0)) if subject.roles else part


def _marked_line(part: Lifelines, subject: Subject, line: Lifeline) -> Lifeline:
    spans = [
        StateSpan(one.start, part.now if one.end is None else one.end, len(part.legend), f"task {subject.task}")
        for one in subject.attempts
        if one.worker == line.id
    ]
    stretches = sorted([*spans, *line.stretches], key=lambda span: span.end)
    return replace(line, stretches=tuple(stretches), note=subject.roles[line.id], tone=SUBJECT_TONE)


def _role(sim: ScalingRun, story: WorkerStory, worker: int) -> str:
    """Return what `worker` has to do with the story, or an empty string."""
    if story.result and story.result.data.worker == worker:
        return f"finished task {story.task}"
    attempts = [attempt for attempt in story.attempts if attempt.worker == worker]
    if attempts and attempts[-1].end is None:
        return f"{'runs' if attempts[-1] is story.attempts[0] else 'retries'} task {story.task}"
    if worker == story.worker and story.task and (attempts or sim.lifecycle.is_down(worker)):
        return f"lost task {story.task}" if sim.lifecycle.is_down(worker) else f"had task {story.task}"
    return f"replaces {story.name}" if worker == story.replacement else ""
