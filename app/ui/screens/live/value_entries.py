"""The entries that open a form on one field or one value. The list of actions shows them only in a search."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator
from functools import partial

from app.runs.live.command_forms import CommandForm
from app.ui.bindings.entries import ActionEntry
from app.ui.screens.fields import SEED
from app.ui.screens.live.action_wording import SYNONYMS
from app.ui.screens.parameter_rules import FormParameters
from engine.declarations.params import ParamSpec

SIZE_KEYWORDS = "number size more fewer agents nodes"


def choice_entries(
    form: CommandForm, explanation: str, open_form: Callable[[CommandForm], None]
) -> Iterator[ActionEntry]:
    """Yield an entry for each choice in `form` but the current one. `explanation` may describe the choices."""
    for index, argument in enumerate(form.args):
        if len(argument.choices) < 2:
            continue
        for choice in argument.choices:
            chosen = form._replace(values=(*form.values[:index], choice, *form.values[index + 1 :]))
            if chosen.values != form.unchanged:
                help_text = describe_choice(explanation, choice) or form.help
                run = partial(open_form, chosen)
                yield ActionEntry(
                    f"{form.title}: {choice}", help_text, "", run, keywords=f"switch {SYNONYMS.get(choice, '')}"
                )


def parameter_entries(
    parameters: FormParameters, switchable: Collection[str], open_dialog: Callable[[str, str], None]
) -> Iterator[ActionEntry]:
    """Yield an entry for each parameter that is not `switchable`, and one for each of its other choices.

    `open_dialog` takes the name of the parameter, and a new value or "".
    """
    without_effect = parameters.without_effect({}) or set()
    for spec in parameters.specs:
        if spec.name in switchable:
            continue
        has_effect = spec.name not in without_effect
        yield ActionEntry(
            f"Set {spec.name}",
            f"New run: {spec.help}",
            "",
            partial(open_dialog, spec.name, ""),
            keywords=_keywords_of(spec, is_size=spec.name in parameters.size_names[:1]),
            has_effect=has_effect,
        )
        for choice in spec.choices:
            if choice != spec.default:
                help_text = f"New run: {describe_choice(spec.help, choice) or spec.help}"
                run = partial(open_dialog, spec.name, choice)
                yield ActionEntry(
                    f"Set {spec.name}: {choice}",
                    help_text,
                    "",
                    run,
                    keywords=f"switch {SYNONYMS.get(choice, '')}",
                    has_effect=has_effect,
                )


def _keywords_of(spec: ParamSpec, *, is_size: bool) -> str:
    if spec.name == SEED.name:
        return "same choose number"
    size_words = f"{SIZE_KEYWORDS} {spec.help}" if is_size else ""
    return f"{synonyms_of(spec.name, str(spec.default) if spec.choices else '')} {size_words}"


def synonyms_of(name: str, choice: str) -> str:
    """Return the search words of the command or parameter `name`, whose current value is `choice` or ""."""
    return f"{choice} {SYNONYMS.get(name, '')} {SYNONYMS.get(choice, '')}"


def describe_choice(explanation: str, choice: str) -> str:
    """Return what a text such as "push: send updates; pull: ask for them" says about `choice`, or ""."""
    match = re.search(rf"(?<![\w-]){re.escape(choice)}: (.+?)(?:[;.] |$)", explanation)
    return match[1] if match else ""
