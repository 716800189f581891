"""Marks the subject of a story in the timelines: a worker, its task, and its replacement."""

from __future__ import annotations

from msgspec.structs import replace

from engine.base.tone import Tone
from engine.base.viewdata.main_view import Lifeline, Lifelines, LifeState, StateSpan
from scenarios.scaling.commentary.stories.network import IdleWorkers
from scenarios.scaling.commentary.stories.workers import WorkerStory
from scenarios.scaling.queries.run import ScalingRun

SUBJECT_TONE: Tone = "violet"
TASK_GLYPH = "█"


def followed_workers(sim: ScalingRun) -> list[int]:
    """Return the workers that the present story is about."""
    story = sim.fault_log.stories.current
    if not isinstance(story, WorkerStory):
        return [story.worker] if isinstance(story, IdleWorkers) and story.task else []
    replacements = [] if story.replacement is None else [story.replacement]
    return [story.worker, *[attempt.worker for attempt in story.attempts], *replacements]


def with_subject(sim: ScalingRun, part: Lifelines) -> Lifelines:
    """Return `part` with the attempts at the story's task, and with each followed worker's role as its note."""
    story = sim.fault_log.stories.current
    if isinstance(story, IdleWorkers):
        note = f"waited on task {story.task}"
        marked = [replace(one, note=note, tone=SUBJECT_TONE) if one.id == story.worker else one for one in part.lines]
        return replace(part, lines=tuple(marked))
    if not isinstance(story, WorkerStory):
        return part
    lines = tuple([_marked_line(sim, story, line, len(part.legend)) for line in part.lines])
    task = LifeState(TASK_GLYPH, f"task {story.task}", SUBJECT_TONE)
    return replace(part, lines=lines, legend=(*part.legend, task), others=(*part.others, 0))


def _marked_line(sim: ScalingRun, story: WorkerStory, line: Lifeline, state: int) -> Lifeline:
    spans = [
        StateSpan(attempt.start, sim.now if attempt.end is None else attempt.end, state, f"task {story.task}")
        for attempt in story.attempts
        if attempt.worker == line.id
    ]
    role = _role(sim, story, line.id)
    if not role:
        return line
    stretches = sorted([*spans, *line.stretches], key=lambda span: span.end)
    return replace(line, stretches=tuple(stretches), note=role, tone=SUBJECT_TONE)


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
