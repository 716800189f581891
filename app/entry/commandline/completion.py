"""Shell completion for scenario names, presets, parameter names and parameter choices."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING, ClassVar

import click
from click.shell_completion import (
    BashComplete,
    CompletionItem,
    add_completion_class,
    get_completion_class,
    shell_complete,
    split_arg_string,
)

from app.program import COMPLETION_VARIABLE, PROGRAM
from engine.base.errors import SwarmscopeError

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario


def complete(cli: click.Command, instruction: str) -> int:
    """Handle the shell's `instruction`, such as `zsh_complete`, and return the exit status."""
    return shell_complete(cli, {}, PROGRAM, COMPLETION_VARIABLE, instruction)


def completion_script(cli: click.Command, shell: str) -> str:
    """Return the completion script for `shell`."""
    completion_class = get_completion_class(shell)
    assert completion_class is not None  # The command line accepts only shells that click supports.
    return completion_class(cli, {}, PROGRAM, COMPLETION_VARIABLE).source()


def scenario_completions(incomplete: str) -> list[CompletionItem[str]]:
    """Complete a scenario name, or a file name if no scenario starts with `incomplete`."""
    from scenarios.registry import names

    matches = [CompletionItem(name) for name in names() if name.startswith(incomplete)]
    return matches or [CompletionItem(incomplete, type="file")]


def parameter_completions(incomplete: str) -> list[CompletionItem[str]]:
    """Complete the value of `-p`: a parameter name, or one of its choices after `=`."""
    from engine.declarations.params import specs

    scenario_class = _find_typed_scenario()
    if scenario_class is None:
        return []
    parameters = specs(scenario_class.Params)
    name, equals, _ = incomplete.partition("=")
    if not equals:
        return [CompletionItem(f"{spec.name}=", help=spec.help) for spec in parameters if spec.name.startswith(name)]
    choices = [
        spec.choices or (("yes", "no") if spec.type == "yes/no" else ()) for spec in parameters if spec.name == name
    ]
    values = [f"{name}={value}" for options in choices for value in options]
    return [CompletionItem(value) for value in values if value.startswith(incomplete)]


def preset_completions(incomplete: str) -> list[CompletionItem[str]]:
    """Complete the value of `--preset`."""
    from scenarios.presets import presets_of

    scenario_class = _find_typed_scenario()
    if scenario_class is None:
        return []
    return [CompletionItem(name) for name in presets_of(scenario_class) if name.startswith(incomplete)]


def _find_typed_scenario() -> type[Scenario] | None:
    """Find the scenario on the command line. Click has parsed no arguments while an option still lacks its value."""
    from scenarios.registry import find, names

    line = os.environ.get("COMP_LINE") or os.environ.get("COMP_WORDS", "")
    scenario = next((word for word in split_arg_string(line) if word in names() or word.endswith(".py")), "")
    try:
        return find(scenario)
    except SwarmscopeError:
        return None


@add_completion_class
class BashCompletion(BashComplete):
    """Bash completion. Bash splits words at `=`, so this parses the whole line and returns the text after `=`."""

    source_template: ClassVar[str] = """\
%(complete_func)s() {
    local type value
    COMPREPLY=()
    while IFS=, read -r type value; do
        case $type in
            file) compopt -o default ;;
            dir) compopt -o dirnames ;;
            plain)
                COMPREPLY+=("$value")
                if [[ $value == *= ]]; then compopt -o nospace; fi ;;
        esac
    done < <(COMP_LINE="${COMP_LINE:0:COMP_POINT}" %(complete_var)s=bash_complete "$1")
}
complete -o nosort -F %(complete_func)s %(prog_name)s
"""

    def get_completion_args(self) -> tuple[list[str], str]:
        line = os.environ.get("COMP_LINE", "")
        words = split_arg_string(line)[1:]
        incomplete = words.pop() if words and not line[-1:].isspace() else ""
        return words, incomplete

    def get_completions(self, args: list[str], incomplete: str) -> list[CompletionItem[str]]:
        items = super().get_completions(args, incomplete)
        value_start = incomplete.find("=") + 1
        return [CompletionItem(item.value[value_start:], item.type, item.help) for item in items]
