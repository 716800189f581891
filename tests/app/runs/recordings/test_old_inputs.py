"""Recordings from before 2.0.0 open with the inputs that their release read, even if today's readers refuse them."""

import hashlib
from pathlib import Path

import pytest

from app.runs.recordings.loader import open_own
from app.runs.recordings.old_inputs import migrate_inputs
from app.runs.recordings.reader import read
from app.runs.recordings.recording import StoredInput
from engine.base.duration import SECOND
from scenarios.common.tasks import read_tasks
from scenarios.common.traces import read_trace_file
from scenarios.inputs.topology import read_topology
from tests.support.paths import RELEASES

RECORDINGS = RELEASES / "2678727d" / "recordings"
TRACE = RECORDINGS / "scaling-trace-duration.swarm"
TASKS = RECORDINGS / "scheduling-sum-task.swarm"


@pytest.fixture
def migrate(tmp_path):
    """Return the path that a parameter has after the migration of an old recording whose input is `data`."""

    def migrated_path(file, name, data, **changes):
        path = tmp_path / "input.csv"
        path.write_bytes(data)
        inputs = {name: StoredInput(hashlib.sha256(data).hexdigest(), len(data))}
        recording = read(str(file))._replace(params={name: str(path)}, inputs=inputs, **changes)
        migrated = migrate_inputs(recording, str(file)).params[name]
        assert path.read_bytes() == data
        return migrated

    return migrated_path


def test_a_run_that_ignored_its_trace_keeps_its_generated_arrivals():
    recording, _ = open_own(str(RECORDINGS / "scaling-ignored-trace.swarm"))
    assert recording.params == {"arrivals": "spike", "trace": "two.csv"}


def test_a_recording_gets_the_task_that_was_skipped_as_totals():
    recording, _ = open_own(str(TASKS))
    assert [task.id for task in read_tasks(recording.params["tasks"])] == ["Zürich", "square", "sum"]


@pytest.mark.parametrize("encoding", ["cp1252", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_an_input_in_another_encoding_is_converted(migrate, encoding):
    path = migrate(TASKS, "topology", "Zürich Genève\r\n".encode(encoding))
    assert Path(path).read_text(encoding="utf-8") == "Zürich Genève\n"
    assert read_topology(path).size == 2


@pytest.mark.parametrize("encoding", ["utf-16", "utf-32"])
def test_a_recording_that_an_editor_saved_in_another_encoding_opens(tmp_path, encoding):
    saved = tmp_path / "saved.swarm"
    saved.write_bytes(TASKS.read_text(encoding="utf-8").encode(encoding))
    assert read(str(saved)) == read(str(TASKS))


def test_a_file_that_the_users_own_code_reads_is_not_converted(migrate):
    data = "Zürich".encode("cp1252")
    assert Path(migrate(TASKS, "cities", data, scenario="./mine.py")).read_bytes() == data


@pytest.mark.parametrize(
    ("text", "tasks"),
    [
        ("time,duration\n1,0\n2,n/a\n", [(1, 0), (2, 0)]),
        ("time (ms),duration (weeks)\n1000,1\n", [(1, 0)]),
        ("time\n45674\nTotal\ntime\n", [(45_674, 0)]),
        ("45674,2\n45675,\n", [(45_674, 2), (45_675, 0)]),
        ("time;service\n45674,0;1.000\n", [(45_674, 1000)]),
        ("name,time\na,1\nb,2\nTotal,2 requests\n\n", [(1, 0), (2, 0)]),
        ("name,time\na,1\nb,2\nTotal,3,5\n", [(1, 0), (2, 0)]),
        ("date,time,duration\n2026-03-02,09:00:00,0\n2026-03-03,09:00:00,0\n", [(0, 0), (86_400, 0)]),
    ],
)
def test_a_trace_that_is_now_refused_gives_the_recorded_tasks(migrate, text, tasks):
    trace = read_trace_file(migrate(TRACE, "trace", text.encode()))
    assert [(task.time / SECOND, task.service / SECOND) for task in trace] == tasks


@pytest.mark.parametrize(
    ("text", "arrivals"),
    [("id,size,arrival\na,1,\n#2,1|2,45674\n", [0, 45_674]), ("id,size,priority\na,1,\nTotal,7,2 tasks\n", [0])],
)
def test_a_task_file_that_is_now_refused_gives_the_recorded_tasks(migrate, text, arrivals):
    assert [task.arrival / SECOND for task in read_tasks(migrate(TASKS, "tasks", text.encode()))] == arrivals


def test_an_edge_list_with_an_open_quote_gives_the_recorded_graph(migrate):
    graph = read_topology(migrate(TASKS, "topology", b'a,"Paris # note\nsecond line",4\nParis,c\n'))
    assert graph.labels == ("a", "Paris", 'second line"', "4", "c")
