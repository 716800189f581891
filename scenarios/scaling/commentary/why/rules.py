"""The rule behind each kind of note."""

from collections.abc import Mapping

from engine.declarations.notes import Note
from engine.tools.explanation.reasons.hooks import Rule
from scenarios.scaling.commentary.why import autoscaler, health, load, tasks
from scenarios.scaling.protocol import notes

RULES: Mapping[type[Note], Rule] = {
    notes.Resent: tasks.resend,
    notes.Retry: tasks.retry,
    notes.DeadLetter: tasks.dead_letter,
    notes.TimedOut: tasks.client_timeout,
    notes.Degraded: load.saturation,
    notes.Relieved: load.relief,
    notes.Grows: autoscaler.scale_up,
    notes.Shrinks: autoscaler.scale_down,
    notes.Held: autoscaler.held_size,
    notes.Reconciled: autoscaler.reconciliation,
    notes.Surplus: autoscaler.removal,
    notes.SuspectRemoved: autoscaler.removal,
    notes.Ready: health.registration,
    notes.Unwanted: health.rejection,
    notes.Suspected: health.suspicion,
    notes.Trusted: health.restored_trust,
    notes.Dead: health.death,
    notes.Ejected: health.ejection,
}
