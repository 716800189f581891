"""The command line. What a command needs beyond click is imported when it runs, so that `--help` is quick."""

from __future__ import annotations

import gc
import os
import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import click

from app.commandline.about import check, describe, list_commands, list_scenarios, paths, tours
from app.commandline.bench import bench
from app.commandline.hunt import hunt
from app.commandline.odds import odds
from app.commandline.options import need_terminal
from app.commandline.play import play
from app.commandline.recordings import diff, export, replay
from app.commandline.run import run
from app.commandline.sweep import sweep
from app.commandline.worksheet import worksheet
from app.files import lead_nowhere
from app.plaintext import complain, say
from app.program import CLOSED, COMPLETE, ENDED_BY_SIGNAL, FAULT, FAULT_WORDS, INTERRUPTED, PROGRAM, USAGE
from engine.errors import SwarmscopeError
from swarmscope import __version__

COLLECTING = 100_000, 2, 3
"""When garbage is collected. Python's own thresholds look through all objects every few frames, which a key waits for,
and several times before the first picture; hardly any garbage here is a cycle."""


def main(args: Sequence[str] | None = None) -> int:
    """Run the command line on `args` (those of the process, if None), and return the exit status."""
    gc.set_threshold(*COLLECTING)
    _open_missing_streams()
    try:
        return _run_command(args)
    finally:
        _let_go_of_output()


def _let_go_of_output() -> None:
    """What is still buffered of an output that cannot be written would be tried once more when Python exits, and end it
    with a status and words of its own."""
    for stream in (sys.stdout, sys.stderr):
        try:
            stream.flush()
        except (OSError, ValueError):
            lead_nowhere(stream)


def _run_command(args: Sequence[str] | None) -> int:
    try:
        status = _dispatch(list(sys.argv[1:] if args is None else args))
        if status < ENDED_BY_SIGNAL:  # else the terminal may be gone, and that is no fault of the output
            sys.stdout.flush()
        return status
    except BrokenPipeError:
        return CLOSED  # nobody reads on (`| head`)
    except (KeyboardInterrupt, click.Abort):
        complain("interrupted")
        return INTERRUPTED
    except click.UsageError as error:
        command = error.ctx.command_path if error.ctx else PROGRAM
        complain(f"{error.format_message().rstrip('.')} (see {command} --help)")
        return USAGE
    except click.ClickException as error:
        complain(error.format_message())
        return USAGE
    except SwarmscopeError as error:
        complain(str(error))
        return USAGE
    except OSError as error:
        complain(f"{error.filename or 'standard output'}: {error.strerror or error}")
        return USAGE
    except BaseException:  # the code of a scenario may raise any
        import traceback

        with suppress(OSError):
            traceback.print_exc()
        complain(FAULT_WORDS)
        return FAULT


def _dispatch(args: list[str]) -> int:
    if COMPLETE in os.environ:
        from app.commandline.completion import complete

        return complete(cli, os.environ[COMPLETE])
    try:
        with cli.make_context(PROGRAM, args) as context:
            return int(cli.invoke(context) or 0)
    except click.exceptions.Exit as leaving:
        return leaving.exit_code


def _open_missing_streams() -> None:
    """Give a process that was started without standard streams (`>&-`) ones that lead nowhere."""
    for name, mode in (("stdin", "r"), ("stdout", "w"), ("stderr", "w")):
        stream = getattr(sys, name)
        if stream is None:
            setattr(sys, name, Path(os.devnull).open(mode, encoding="utf-8"))  # noqa: SIM115
        elif mode == "w" and hasattr(stream, "reconfigure"):
            stream.reconfigure(errors="replace")


class Commands(click.Group):
    """The group of commands; who forgets `play` or `run` before a scenario is told so."""

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        if args[0] not in self.commands:
            from scenarios.registry import names

            if args[0] in names() or args[0].endswith(".py"):
                raise click.UsageError(
                    f"{args[0]!r} is a scenario; write {PROGRAM} play {args[0]}, or {PROGRAM} run {args[0]}",
                    ctx,
                )
        return super().resolve_command(ctx, args)


@click.group(cls=Commands, invoke_without_command=True, context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(__version__, prog_name=PROGRAM)
@click.pass_context
def cli(context: click.Context) -> int | None:
    """A laboratory for distributed agents that lives in a terminal.

    Without a command, a menu of the scenarios opens. A SCENARIO is a name that `list` shows, or the path of a
    file of your own, such as ./mine.py.
    """
    if context.invoked_subcommand is not None:
        return None
    need_terminal("the menu")
    from app.application import run_app

    return run_app()


@cli.command()
@click.argument("shell", type=click.Choice(["bash", "zsh", "fish"]))
def completion(shell: str) -> None:
    """Print the script that teaches a shell to complete.

    \b
    bash:  eval "$(swarmscope completion bash)"    in ~/.bashrc
    zsh:   eval "$(swarmscope completion zsh)"     in ~/.zshrc
    fish:  swarmscope completion fish > ~/.config/fish/completions/swarmscope.fish
    """
    from app.commandline.completion import source

    say(source(cli, shell))


COMMANDS = (
    play, run, hunt, odds, sweep, replay, export, diff, check, bench, list_scenarios, describe, tours, worksheet,
    list_commands, paths,
)  # fmt: skip
for command in COMMANDS:
    cli.add_command(command)
