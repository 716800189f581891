"""The live state of a run that has no screen."""

from engine.views.frame_inputs import FrameInputs
from engine.views.headline import candidate_headlines
from engine.views.status_line import compose_status_line, with_live_verdict


def headline(sim, *, is_playing=False, verdict=None):
    """Return the live state of `sim`, without a story, the answer to a command or a line of Events."""
    inputs = FrameInputs(is_playing=is_playing, verdict=verdict)
    candidates = with_live_verdict(sim, candidate_headlines(sim, is_playing=is_playing), inputs)
    return compose_status_line(sim, candidates, inputs).live
