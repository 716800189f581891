"""The shared task type and the reader for task files."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.base.errors import ParameterError
from scenarios.common.tasks import MAX_LINES, Dependency, Task, TaskParams, dependency_order, read_tasks

CLEAN = """\
id,size,description,priority,deadline,capabilities,arrival,dependencies
fetch,1.5,Fetch the data,high,,net,,
train,4,Train the model,7,12.5,GPU disk,0.5,fetch:0.25
report,2,,,20,,,fetch train
"""
EXPECTED = (
    Task(id="fetch", size=1_500_000, description="Fetch the data", priority=2, capabilities=("net",)),
    Task(
        id="train",
        size=4 * SECOND,
        description="Train the model",
        priority=7,
        deadline=12_500_000,
        capabilities=("disk", "gpu"),
        arrival=500_000,
        dependencies=(Dependency("fetch", 250_000),),
    ),
    Task(id="report", size=2 * SECOND, deadline=20 * SECOND, dependencies=(Dependency("fetch"), Dependency("train"))),
)


@pytest.fixture
def read(tmp_path):
    def read(text, encoding="utf-8"):
        (tmp_path / "tasks.csv").write_bytes(text.encode(encoding))
        return read_tasks(str(tmp_path / "tasks.csv"))

    return read


def test_every_column_is_read(read):
    assert read(CLEAN) == EXPECTED


def test_a_spreadsheet_export_gives_the_same_tasks(read):
    text = (
        "Sprint plan;;\r\n\r\n"
        "Task ID;Title;Duration (ms);Priority;Due;Required capabilities;Release time;Depends on\r\n"
        "fetch;Fetch the data;1500;High;;net;;\r\n"
        "train;Train the model;4000;7,0;12,5;gpu, disk;0,5;fetch:250ms\r\n"
        'report;;2000;;20;;;"fetch; train"\r\n'
        ";;;;;;;\r\n"
    )
    assert read(text, "utf-8-sig") == EXPECTED


def test_only_the_size_is_required(read):
    assert read("size\n2\n250ms\n") == (Task(id="t1", size=2 * SECOND), Task(id="t2", size=250 * MILLISECOND))


@pytest.mark.parametrize("cell", ["14|16|9", "14/16/9", "14 | 16 | 9"])
def test_a_size_can_list_the_run_time_on_each_worker(read, cell):
    uneven, even = read(f"id,size\na,{cell}\nb,3\n")
    assert (uneven.size, uneven.run_times) == (13 * SECOND, (14 * SECOND, 16 * SECOND, 9 * SECOND))
    assert (even.size, even.run_times) == (3 * SECOND, ())


@pytest.mark.parametrize(
    ("rows", "size"),
    [
        ("id,size\na,1/2", 500_000),
        ("id,size\na,1 / 3 ms", 333),
        ("id,size (min)\na,3/4", 45 * SECOND),
        ("id;size\na;1/8\nb;1,5", 125_000),
        ("id,size\na,1/2\nb,1|2", 500_000),
    ],
)
def test_a_size_can_be_a_fraction(read, rows, size):
    task = read(rows)[0]
    assert (task.size, task.run_times) == (size, ())


def test_a_line_break_in_a_cell_separates_words(read):
    [task] = read('id,size,capabilities,description\na,1,"gpu\ndisk","two\nlines"\n')
    assert (task.capabilities, task.description) == (("disk", "gpu"), "two lines")


@pytest.mark.parametrize("cell", ["n/a", "#DIV/0!"])
def test_an_error_quotes_the_whole_size(read, cell):
    with pytest.raises(ParameterError, match=f"size is '{cell}'"):
        read(f"id,size\na,{cell}\n")


def test_arrivals_that_may_be_spreadsheet_dates_need_a_unit(read):
    rows = "1,45674.25\n1,45674.5\n"
    with pytest.raises(ParameterError, match=r"line 2: .* arrival \(s\) or arrival \(days\)"):
        read(f"size,arrival\n{rows}")
    assert [task.arrival for task in read(f"size,arrival (days)\n{rows}")] == [0, 6 * 3600 * SECOND]
    assert read(f"size,arrival (s)\n{rows}")[0].arrival == 45_674_250_000


@pytest.mark.parametrize(
    ("rows", "last", "warning"),
    [
        ("a,1,\nsquare,2,\nsum,5,square", "sum", ""),
        ("a,3,\nsquare,2,\nsum,5,square", "sum", ""),
        ("a,1,\nb,2,\nsum,5,", "sum", "line 4 is read as a task, because its size is not the sum of the other rows"),
        ("a,2.3,\nb,2.4,\nsum,5,", "sum", "line 4 is read as a task"),
        ("a,2,\nb,2,\nsum,2,", "sum", "line 4 is read as a task"),
        ("a,1,\nb,2,\nmean,3,", "mean", "line 4 is read as a task"),
        ("a,1,\nb,2,\nTotal,3,", "b", "skipped the totals on line 4"),
        ("a,1,\nsum,2,\nTotal,3,", "sum", "line 4"),
        ("sum,1,\nb,2,\nTotal,3,", "b", "skipped the totals on line 4"),
        ("a,1,\nb,2,\nTotal,3,\nAverage,1.5,", "b", "skipped the totals on line 5"),
        ("a,1,\nb,2,\nTotal,,", "b", "skipped the totals on line 4"),
        ("a,100ms,\nb,200ms,\nTotal:,300 ms,", "b", "skipped the totals on line 4"),
        ('a,"0,125",\nb,"2,5",\nSum,"2,63",', "b", "skipped the totals on line 4"),
        ('a,600.5,\nb,599.5,\nGrand total,"1,200",', "b", "skipped the totals on line 4"),
        ("a,1,\nb,1,\nc,2,\nAverage,1.33,", "c", "skipped the totals on line 5"),
    ],
)
def test_a_last_row_is_skipped_only_if_it_holds_the_totals(write, rows, last, warning):
    path = write("tasks.csv", f"id,size,dependencies\n{rows}\n")
    warnings = " ".join(TaskParams(tasks=path).input_warnings())
    assert read_tasks(path)[-1].id == last
    assert warning in warnings
    assert bool(warnings) == bool(warning)


@pytest.mark.parametrize(("cell", "reading"), [("1/2", "a fraction"), ("1/2/2025", "a run time on each worker")])
def test_a_warning_says_how_a_slash_was_read(write, cell, reading):
    [warning] = TaskParams(tasks=write("tasks.csv", f"id,size\na,{cell}\n")).input_warnings()
    assert f"the size on line 2 is read as {reading}" in warning


@pytest.mark.parametrize(
    ("cell", "expected"),
    [
        ("1,2", {"1": 0, "2": 0}),
        ("1:18,2:0", {"1": 18, "2": 0}),
        ("1:18 2:3", {"1": 18, "2": 3}),
        ("1:18 2", {"1": 18, "2": 0}),
        ("build app: 2 s; 1", {"build app": 2, "1": 0}),
        ("2 2", {"2": 0}),
    ],
)
def test_dependencies_can_be_separated_in_several_ways(read, cell, expected):
    task = read(f'id,size,after\nlast,1,"{cell}"\n1,1,\n2,1,\nbuild app,1,\n')[0]
    assert task.dependencies == tuple(Dependency(name, seconds * SECOND) for name, seconds in expected.items())


def test_timestamps_in_both_columns_count_from_the_first_arrival(read):
    tasks = read("size,arrival,deadline\n1,2026-03-02 09:00:05,2026-03-02 09:01:00\n1,2026-03-02 09:00:00,\n")
    assert [(task.arrival, task.deadline) for task in tasks] == [(5 * SECOND, 60 * SECOND), (0, None)]


def test_control_characters_are_replaced(read):
    [task] = read("id,size,description\na\x1b[2J,1,b\x07\n")
    assert (task.id, task.description) == ("a�[2J", "b�")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "has no tasks"),
        ("id,size\n", "has no tasks"),
        ("a,1\nb,2\n", "no header row names the column size"),
        ("id,size\na,1\nb,\n", "line 3: size is ''; it must be a number of seconds above 0"),
        ("id,size\na,0\n", "line 2: size is '0'; it must be a number of seconds above 0"),
        ("id,size\na,1|2\nb,1|big\n", "line 3: size is 'big'"),
        ("id,size\na,1|2\nb,1|2|3\n", "line 2: size is '1|2'; other rows have run times for 3 workers"),
        ("id;size\na;1,500\n", "line 2: size is '1,500'; the comma could mark thousands or decimals"),
        ("id,size\na,1\na,2\n", "line 3: id is 'a'; line 2 has the same id"),
        ("id,size\n,1\n", "line 2: id is ''; it must have 1 to 40 characters"),
        ("size,priority\n1,urgent\n", "line 2: priority is 'urgent'; it must be low, normal, high or a whole number"),
        ("size,arrival\n1,\n1,-2\n", "line 3: arrival is '-2'"),
        ("size,arrival,deadline\n1,5,3\n", "line 2: deadline is '3'; it must be after the arrival"),
        ("size,deadline\n1,2026-03-02 09:00:00\n", "line 2: deadline is '2026-03-02 09:00:00'; give seconds"),
        ("id,size,after\na,1,z\n", "line 2: dependencies is 'z'; no task has the id 'z'"),
        ("id,size,after\na,1,\nb,1,a:soon\n", "line 3: dependencies is 'soon'; it must be a number of seconds"),
        ("id;size;after\n5;1;\nb;1;5:1,5\n", "line 3: dependencies is '5:1,5'; the comma is ambiguous"),
        ("id,size,after\na,1,b\nb,1,a\n", "line 2: dependencies is 'b'; the tasks a → b → a form a cycle"),
        ("id,size,after\na,1,a\n", "the tasks a → a form a cycle"),
        pytest.param("size\n" + "1\n" * MAX_LINES, "the limit for a task file is 20,000 lines", id="too-long"),
    ],
)
def test_an_invalid_file_is_refused_with_its_line_and_cause(read, text, message):
    with pytest.raises(ParameterError) as error:
        read(text)
    assert str(error.value).startswith("tasks=")
    assert message in str(error.value)


def test_the_parameters_name_the_file_and_warn_about_skipped_columns(tmp_path):
    (tmp_path / "tasks.csv").write_text("id,size,colour\na,1,red\n", encoding="utf-8")
    params = TaskParams(tasks=str(tmp_path / "tasks.csv"))
    assert params.file_parameters() == ("tasks",)
    [warning] = params.input_warnings()
    assert "ignored column 'colour'" in warning
    assert TaskParams().file_parameters() == TaskParams().input_warnings() == ()


def test_dependency_order_ignores_tasks_outside_the_list():
    fetch, train, report = EXPECTED
    assert dependency_order([report, train, fetch]) == [fetch, train, report]
    assert dependency_order([report, train]) == [train, report]


def test_a_task_needs_all_its_capabilities_and_may_finish_at_its_deadline():
    fetch, train, _ = EXPECTED
    assert train.can_run_with({"gpu", "disk", "net"})
    assert not train.can_run_with({"gpu"})
    assert not train.is_late(12_500_000)
    assert train.is_late(12_500_001)
    assert not fetch.is_late(10**12)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("size,arrival\n1,1.74108E+12\n1,1.74108E+12\n", "line 2: arrival .* lost the last digits"),
        ("size,arrival\n1,\n1,20250304090059\n1,20250304090101\n", "line 3: arrival .* without separators"),
        ("size,deadline\n1,20250304\n", "line 2: deadline .* without separators"),
        ("size,deadline\n1,45674.5\n", "line 2: deadline .* a spreadsheet's date"),
    ],
)
def test_rounded_times_and_dates_that_look_like_numbers_are_refused(write, text, message):
    with pytest.raises(ParameterError, match=message):
        read_tasks(write("tasks.csv", text))
