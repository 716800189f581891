"""`swarmscope replay FILE -- PROGRAM`: runs a program against the commands of a recording."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from app.base.reports.progress import ProgressLine
from app.base.system.platforms import program_command
from app.entry.commandline.node_tests import judge
from app.entry.commandline.options import print_warnings
from app.runs.real_programs.node.changed_program import check_with_program
from app.runs.real_programs.node.virtual_time import CHUNK, ProgramUnderTest
from app.runs.real_programs.virtual.program import recognize_program
from app.runs.recordings.check import CheckedRecording
from app.runs.recordings.recording import Recording, RecordingError
from app.runs.recordings.replay import start_replay
from engine.base.duration import NEVER
from scenarios.real_programs.node.virtual_time.scenario import VirtualTimeNodes

NO_VERDICT = (
    "no verdict: no check failed, but the test differs from the recorded one (see the warnings); "
    f"search this program for failures with `{program_command()} node --hunt`"
)


@contextmanager
def load_program(file: str, recording: Recording, command: Sequence[str]) -> Iterator[ProgramUnderTest]:
    """Load the program of `command` for the `recording` in `file`. Raise SwarmscopeError."""
    if not issubclass(recording.kind, VirtualTimeNodes):
        raise RecordingError(
            f"{file} was not recorded with `swarmscope node --virtual-time`, so it cannot run a program; "
            f"test the program with `{program_command()} node`, or replay the recording alone"
        )
    recognized = recognize_program(command)
    print_warnings(list(recognized.warnings()))
    with ProgramUnderTest(recognized) as program:
        program.runner.prepare(0)
        yield program


def rerun(recording: Recording, program: ProgramUnderTest) -> CheckedRecording:
    """Return `recording` as it is with `program` in place of the recorded output, and how that differs."""
    with ProgressLine() as progress:
        checked = check_with_program(recording, program.scenario, progress.update)
    program.programs.record_steps()
    return checked


def finish_test(checked: CheckedRecording, branch: int, program: ProgramUnderTest, *, as_json: bool) -> int:
    """Run `branch` to the end of its test, print the result as `swarmscope node` does, and return the exit status.

    Raise RecordingError in place of a pass if the test did not have the recorded faults.
    """
    print_warnings(checked.report.warnings)
    history = start_replay(checked.recording, branch)
    while history.advance(NEVER, CHUNK, to_the_end=True):
        pass
    test = judge(program, history.sim, checked.report.warnings)
    if checked.report.warnings and test.data["valid"] is not False:
        raise RecordingError(NO_VERDICT)
    return test.print_result(as_json=as_json)
