"""Sessions: which run to play on the screen, and how."""

from __future__ import annotations

import random
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

from msgspec import Struct
from msgspec.structs import replace

from app.base.storage.files import shell_quote
from app.base.system.platforms import program_command
from engine.base.quoting import quote_word

if TYPE_CHECKING:
    from app.runs.real_programs.realtime.run import RealTimeRun
    from app.runs.recordings.recording import Recording
    from app.runs.recordings.report import ReplayReport
    from app.runs.rewinding.branches import DigestMark
    from engine.base.commands.vocabulary import ScheduledCommand
    from engine.declarations.decorators import Experiment
    from engine.declarations.scenario import Scenario
    from engine.simulation import Simulation


class NormalCaseStart(Struct, frozen=True):
    """The number of events and the time (µs) at which "How it works" has begun, and the agent that it follows."""

    events: int
    now: int
    agent: int | None = None


class Replay(Struct, frozen=True):
    """A recording to play, and the branch on which it opens."""

    recording: Recording
    branch: int = 1
    report: ReplayReport | None = None
    """How the replay differs from the recorded run. None until the recording has been checked."""
    opens_at_end: bool = False
    """Whether the run opens at the end of the branch, as that of a link does."""
    normal_case: NormalCaseStart | None = None
    """Where "How it works" has begun, if a link was copied during that story."""
    reloaded_at: DigestMark | None = None
    """Where the run opens if it repeats the commands of another with an edited scenario file. It is not saved yet."""
    is_of_new_run: bool = False
    """Whether those commands were given in a run that was not a replay. A reset then discards them."""
    is_branch_implied: bool = False
    """Whether the recording has several branches and the user named none. The screen then says which one it shows."""
    file: str = ""
    """The file from which the recording was read, without a branch number. A link has none."""
    is_continued: bool = False
    """Whether the user returns to their run. If `file` is an autosave, the run is then saved there again."""


class RunMoment(Struct, frozen=True):
    """A position in a run: the number of events so far, and the virtual time (µs)."""

    events: int
    now: int


class ViewingOptions(Struct, frozen=True):
    """The terminal options, which apply to every run."""

    mouse: bool = True
    """Whether the application captures the mouse."""
    read_only: bool = False
    """Whether commands that change a run are disabled."""
    fps: int = 30
    """Frames per second while a run is playing."""


class Bookmark(Struct, frozen=True):
    """The step at which a tutorial resumes, and the virtual time (µs) at which that step started."""

    step: int
    moment: int
    seen: Mapping[int, str] = {}
    right: Mapping[int, int] = {}
    chosen: Mapping[int, int] = {}
    """The results so far, by step index: explanations, correct answers and the user's answers."""
    seed: int = 0
    params: Mapping[str, str] = {}
    file: str = ""
    """The recording of the run, `FILE#2` for its second branch."""
    starts: Mapping[int, tuple[int, int]] = {}
    """The event count and the virtual time (µs) at the start of each step so far. Earlier releases did not store it."""
    answer: str = ""
    """The text of the answer chosen at `step`. Unlike its index, it stays valid if the answers are reordered."""


class TutorialProgress(Struct, frozen=True):
    """How far the user is in the tutorial with this `title`."""

    title: str
    step: int
    """The index of the step at which the tutorial resumes. It equals `steps` when the tutorial is complete."""
    steps: int


class LiveProgram(Struct, frozen=True):
    """A real program that runs in virtual time, as the nodes of the scenario `kind`."""

    kind: type[Scenario]
    record: str | None = None
    """The file in which to record the run, even if it exists."""
    on_show: Callable[[Simulation], None] = lambda sim: None
    """Called with the simulation on the screen, and again after each reset."""


class EarlierRun(Struct, frozen=True):
    """The run whose faults a what-if run repeats, and the `setting` in which it differs, such as `timeout=1s`."""

    session: Session
    setting: str


class Session(Struct, frozen=True):
    """Everything needed to start or restart a run on the screen."""

    scenario: str
    """The scenario's name, or the path of its file."""
    params: Mapping[str, Any] = {}
    seed: int | None = None
    """The seed; None until one is chosen."""
    script: tuple[ScheduledCommand, ...] = ()
    speed: float | None = None
    """Virtual seconds per real second; infinity for max speed, and None for the scenario's default."""
    paused: bool = False
    experiment: str = ""
    """The name of the experiment, if the run is one."""
    tutorial: str = ""
    """The name of the tutorial that guides the run, if any."""
    bookmark: Bookmark | None = None
    """Where the tutorial resumes, if it was left unfinished."""
    ignores_bookmark: bool = False
    """Whether the tutorial starts at its first step even if it has a bookmark."""
    replay: Replay | None = None
    """The recording that is played, if the run is not a new one."""
    file: str = ""
    """The path of the recording that the run comes from."""
    found: str = ""
    """The invariant that a fault search found violated at the point where the recording opens."""
    real_time: RealTimeRun | None = None
    """The run to serve and show, if its agents are real programs."""
    program: LiveProgram | None = None
    """The program that the user has named, if the agents are real programs in virtual time."""
    opens_at: RunMoment | None = None
    """Where the run opens, paused, if the user returns to it in a browser."""
    plays_from: int = 0
    """The virtual time (µs) to which the run skips when it opens."""
    earlier_run: EarlierRun | None = None
    """The run with whose cost this one compares its own, if the user has asked "what if"."""
    notice: str = ""
    """A notification to show when the run opens."""

    @property
    def differences(self) -> ReplayReport | None:
        """How the replay differs from its recording. None for a new run and for an exact replay."""
        report = None if self.replay is None else self.replay.report
        return None if report is None or report.is_clean else report

    @property
    def run_params(self) -> Mapping[str, Any]:
        """The parameters of the run. A resumed tutorial has those of its recording, which a migration may change."""
        return self.replay.recording.params if self.replay and self.bookmark else self.params

    def with_seed(self) -> Session:
        """Return the session with a seed, choosing a random one if it has none."""
        return replace(self, seed=random_seed()) if self.seed is None else self


def random_seed() -> int:
    """Return a random seed of up to six digits."""
    return random.SystemRandom().randrange(10**6)


def experiment_session(
    name: str,
    kind: type[Scenario],
    experiment: Experiment,
    params: Mapping[str, Any] | None = None,
    seed: int | None = None,
    speed: float | None = None,
    *,
    paused: bool = False,
) -> Session:
    """Return the session for an experiment of the scenario `name`. An experiment with steps runs as a tutorial, with
    its own seed and speed as defaults. `params` override the experiment's parameters."""
    from scenarios.launch import read_script  # imported late, so that the menu opens without the engine

    is_tutorial = bool(experiment.steps)
    return Session(
        name,
        {**experiment.params, **(params or {})},
        experiment.seed if is_tutorial and seed is None else seed,
        () if experiment.is_by_hand else tuple(read_script(experiment.script, kind)),
        speed or experiment.speed or None,
        paused,
        experiment.name,
        experiment.name if is_tutorial else "",
    )


def play_command(
    scenario: str,
    params: Mapping[str, Any],
    seed: int | None = None,
    experiment: Experiment | None = None,
    preset: str | None = None,
) -> str:
    """Return the `play` command with these options. Without `experiment` and `preset`, it starts from the demo."""
    words = [program_command(), "play", shell_quote(scenario)]
    if experiment is not None:
        words += ["--tutorial" if experiment.steps else "--experiment", experiment.name]
    if preset:
        words += ["--preset", preset]
    if seed is not None:
        words += ["--seed", str(seed)]
    for name, value in params.items():
        words += ["-p", quote_word(f"{name}={value}")]
    return " ".join(words)


def play_command_for(scenario: str, kind: type[Scenario], params: Mapping[str, Any], seed: int | None = None) -> str:
    """Return the `play` command for the run that has `params`, and the defaults of all other parameters."""
    from engine.declarations.params import parameter_text  # imported late, so that the menu opens without the engine
    from scenarios.changed_params import changes_from_demo_or_defaults

    preset, changes = changes_from_demo_or_defaults(kind, params)
    return play_command(scenario, {name: parameter_text(value) for name, value in changes.items()}, seed, preset=preset)
