"""Say why messages do not arrive in time."""

from collections import Counter
from collections.abc import Collection

from engine.base.plural import plural
from engine.base.viewdata.passages import ActiveCause, DeliveryFaults, Hindrance, Passage
from widgets.kit.text import Line, clean, clip, first_fitting
from widgets.messages.traffic.readings import MIN_FOR_SHARE, Reading, format_share, outcome_ink, outcome_of

_CAUSES_WITHOUT_A_FAULT = (
    ActiveCause(Hindrance.DROP_COMMAND, ("drop command",)),
    ActiveCause(Hindrance.HOLD_COMMAND, ("hold command",)),
    ActiveCause(Hindrance.DISCARDED, ("discarded on arrival", "discarded")),
)


def obstacle_of(message: Passage, faults: DeliveryFaults) -> Hindrance:
    """Return why a message was lost or is held. Its fault has not ended."""
    if message.fate == "cut":
        return Hindrance.PARTITION
    if message.fate == "held":
        return Hindrance.FROZEN if message.target in faults.frozen else Hindrance.HOLD_COMMAND
    if message.fate == "dropped":
        if message.target in faults.removed:
            return Hindrance.REMOVED
        return Hindrance.DOWN if message.target in faults.down else Hindrance.DISCARDED
    is_lossy = faults.is_network_lossy or (message.source, message.target) in faults.lossy_links
    return Hindrance.LOSS if is_lossy else Hindrance.DROP_COMMAND


def cause_texts(
    faults: DeliveryFaults, hitting: Collection[Hindrance], others: Collection[Hindrance] = ()
) -> list[str]:
    """Return the ways to name the causes that are `hitting` messages, and then the `others`; the fullest first."""
    known = (*faults.causes, *_CAUSES_WITHOUT_A_FAULT)
    causes = [one.texts for one in known if one.obstacle in hitting]
    causes += [one.texts for one in known if one.obstacle in others and one.obstacle not in hitting]
    if len(causes) < 2:
        return [clean(text) for texts in causes for text in texts]
    *fuller, shortest = [
        Counter([texts[min(level, len(texts) - 1)] for texts in causes]) for level in range(max(map(len, causes)))
    ]
    joined = ["; ".join(texts) for texts in fuller if len(texts) == len(causes)]
    joined.append("; ".join([text if count == 1 else plural(count, text) for text, count in shortest.items()]))
    counted = [f"{text} + {len(causes) - 1} more" for text in causes[0]]
    return [*map(clean, dict.fromkeys([*joined, *counted])), plural(len(causes), "fault")]


def loss_line(faults: DeliveryFaults, total: Reading, width: int) -> Line:
    """Return the fullest sentence about the `total` that fits in `width` cells; nothing if all messages arrived."""
    if not total.missed:
        return []
    outcome = outcome_of(total.missed)
    amount = _amount(len(total.missed), len(total.counted))
    causes = cause_texts(faults, {obstacle_of(message, faults) for message in total.missed})
    options = [*[f"{amount} {outcome}: {cause}" for cause in causes], f"{amount} {outcome}"]
    return [(first_fitting(options, width, clip(options[-1], width)), outcome_ink(outcome))]


def _amount(missed: int, total: int) -> str:
    if total < MIN_FOR_SHARE:
        return f"{missed} of {plural(total, 'message')}"
    return "all messages" if missed == total else f"{format_share(missed, total)} of messages"
