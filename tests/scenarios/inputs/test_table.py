"""The table reader and its time columns, through the arrival traces that use them."""

from pathlib import Path

import pytest

from engine.base.errors import ParameterError
from engine.protocols.workload import LoadParams
from scenarios.common.traces import read_trace, trace_warnings

TASKS = ((0, 1_250_000, 0), (1_500_000, 500_000, 2))
TIMES = [0, 1_500_000, 62_250_000]


@pytest.fixture
def read(tmp_path, monkeypatch):
    """Return the tasks and the warnings of a trace with the given text."""
    monkeypatch.chdir(tmp_path)

    def read_text(text):
        Path("t.csv").write_bytes(text.encode())
        params = LoadParams(arrivals="trace", trace="t.csv", horizon=1e7)
        return tuple(read_trace(params)), " ".join(trace_warnings(params))

    return read_text


@pytest.mark.parametrize(
    "text",
    [
        "time,service,priority\n0,1.25,low\n1.5,0.5,high\n",
        "time,duration,priority\n0,1.25,low\n1.5,0.5,high\n",
        "time,Run time (ms),priority\n0,1250,low\n1.5,500,high\n",
        "0,1.25,low\n1.5,0.5,high",
        "0;1,25;low\n1,5;0,5;high",
        "1,5;0,5;high\n0;1,25;low",
        "0\t1.25\tlow\n1.5\t0.5\thigh",
        "time service priority\n0   1.25 low\n1.5 0.5  high\n",
        "time|service|priority\n0|1.25|low\n1.5|0.5|high\n",
        "sep=;\ntime;service;priority\n0;1,25;low\n1,5;0,5;high\n",
        '"Time","Service","Priority"\n"0","1,25","LOW"\n"1,5","0,5","High"\n',
        ",time,service,priority,\n,0,1.25,low,\n,,,,\n,1.5,0.5,high,\n",
        '# recorded on Monday\ntime,service,priority\n0,1.25,low\n# 5" gap\n1.5,0.5,high\n',
        "# time,priority,service\n0,low,1.25\n1.5,high,0.5\n",
        "time (ms),Service time [us],priority\n0,1250000,low\n1500,500000,high\n",
        "time_ms,serviceMs,priority\n0,1250,low\n1500,500,high\n",
        "Arrival time in min,service/s,priority\n0,1.25,low\n0.025,0.5,high\n",
        "time,service,priority\n0s,1250 ms,low\n1.5 s,500ms,high\n",
        "time (ms);service (ms);priority\n0;1.250;low\n1.500,0;500;high\n",
        'time (ms),service (ms),priority\n0.0,"1,250",low\n1 500,500,high\n',
    ],
)
def test_ordinary_forms_give_the_same_tasks_without_a_warning(read, text):
    assert read(text) == (TASKS, "")


@pytest.mark.parametrize(
    "text",
    [
        "time\n0\n1,5\n62,25\n",
        "2026-03-02T09:00:00Z\n2026-03-02T10:00:01.5+01:00\n2026-03-02T04:01:02.25-0500\n",
        "TIMESTAMP\n2026-02-28 23:59:00.0000000\n2026-02-28 23:59:01.5000000\n2026-03-01 00:00:02.2500000\n",
        "time\n2026-03-02 09:00:00,000\n2026-03-02 09:00:01,500\n2026-03-02 09:01:02,250\n",
        "time\n03/02/2026 11:59:00 AM\n03/02/2026 11:59:01.5 AM\n03/02/2026 12:00:02.25 PM\n",
        "time\n12/03/2026 23:59:00\n12/03/2026 23:59:01.5\n13/03/2026 00:00:02.25\n",
        "time\n[02/Mar/2026:09:00:00 +0000]\n[02/Mar/2026:09:00:01.5 +0000]\n[02/Mar/2026:09:01:02.25 +0000]\n",
        "date;time\n01.03.2026;23:59:00\n01.03.2026;23:59:01,5\n02.03.2026;00:00:02,25\n",
        "time\n09:00:00\n09:00:01.5\n09:01:02.25\n",
        "time\n1772442062.25\n1772442000\n1772442001.5\n",
        "timestamp\n1772442000000\n1772442001500\n1772442062250\n",
        "time (ms)\n1772442000000\n1772442001500\n1772442062250\n",
        "time\n1772442000000000000\n1772442001500000000\n1772442062250000000\n",
    ],
)
def test_timestamps_count_from_the_earliest_row(read, text):
    tasks, warnings = read(text)
    assert ([task.time for task in tasks], warnings) == (TIMES, "")


@pytest.mark.parametrize(
    ("text", "count", "warning"),
    [
        ("Arrival time of requests\n2026-03-02\n\ntime\n1\n", 1, "skipped lines 1, 2 above the header"),
        ("Time\n\ntime,service\n1,2\n", 1, "skipped line 1 above the header on line 3"),
        ("time,bytes\n1,2\n", 1, "ignored column 'bytes'"),
        ("id,time\n#1,2\n#2,3\n", 2, "ignored column 'id'"),
        ("1,2,low,first\n", 1, "ignored column 4"),
        ("time,service\n1.5,2.5,note\n", 1, "ignored the cells without a header on line 2"),
        ("time\n1\ntime\n2\n", 2, "skipped the repeated header on line 3"),
        ("name,time\na,1\nb,2\nTotal,3\n", 2, "skipped the totals on line 4"),
        ('time,note\n0,"a\n1,b"\n2,c\n', 2, "lines 2 to 3 are one row"),
        ("date,time\n2026-03-02,1\n", 1, "ignored column 'date'"),
        ("time (s)\n46083.375\n46083.376\n", 2, "the first task arrives after 46,083s"),
    ],
)
def test_whatever_is_skipped_is_reported(read, text, count, warning):
    tasks, warnings = read(text)
    assert len(tasks) == count
    assert warning in warnings


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("time,service\n1,5,0,75\n", "line 2 has 4 cells, but the header has 2; if a number has a decimal comma"),
        ("time\n1,500\n", "line 2: time is '1,500'; the comma could mark thousands or decimals; write 1500 or 1.5"),
        ("time;service\n1.500;2\n", "the point could mark thousands or decimals"),
        ('time,note\n0,ok\n1,"open\n2,b\n', r'line 3: a quote \("\) is not closed'),
        ('time,note\n0,"open', "line 2: a quote"),
        ("time (weeks)\n1\n", r"the unit in the header 'time \(weeks\)' is unknown"),
        ("time,Time\n1,2\n", "both 'time' and 'Time' name the column time"),
        ("time\n1\n#DIV/0!\n", "line 3: time is '#DIV/0!'"),
        ("time\n01/02/2026 09:00\n02/02/2026 09:00\n", "line 2: .* could start with the day or with the month"),
        ("time\n2026-03-02T09:00:00Z\n2026-03-02T09:00:01\n", "line 3: .* only some rows have a time zone"),
        ("time\n2026-02-30 09:00:00\n", "there is no such date"),
        ("time\n23:59:59\n00:00:01\n", "line 3: .* pass midnight"),
        ("time\n45674.51\n45674.52\n", r"line 2: .* name the unit in the header: time \(s\) or time \(days\)"),
        ("45674,51;2\n45674,52;2\n", "line 1: .* could be seconds or a spreadsheet's date"),
        ("time\n1:30\n", "could be hours and minutes, or minutes and seconds"),
        ("time\n1772442000\n1772442001500\n", "line 3: .* must have the same unit"),
        ("time\n0\n1772442000\n", "line 3: .* at most 1,000,000,000 seconds"),
        ("0\n" * 2_000_001, "the limit for a trace is 2,000,000 lines"),
    ],
    ids=lambda value: value[:30],
)
def test_ambiguous_and_damaged_tables_are_refused_with_the_cause(read, text, message):
    with pytest.raises(ParameterError, match=message):
        read(text)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("time\n1.74108E+12\n1.74108E+12\n", r"line 2: time is '1.74108E\+12'; a spreadsheet has lost the last digits"),
        ("time;service\n1,74108E+12;1\n1,74109E+12;2\n", "line 2: .* lost the last digits"),
        ("time\n1741080000123\n1.74108E+12\n", "line 3: .* lost the last digits"),
        ("time (s)\n1.74E+09\n1.74E+09\n", "lost the last digits"),
        ("time (ns)\n1.23457E+15\n1.23458E+15\n", "lost the last digits"),
        ("time\n1.74108e+12\n1.74108e+12\n", "lost the last digits"),
        ("time\n1741080000000\n1741080000000\n1741090000000\n", "lost the last digits"),
        (
            "time\n3/24/2025 9:00\n3/24/2025 9:00\n3/24/2025 9:01\n",
            "line 3: .* a spreadsheet may have lost the seconds",
        ),
        ("date,time\n2025-03-04,09:00\n2025-03-04,09:00\n", "line 3: .* may have lost the seconds"),
        ("time\n2025-03-04\n2025-03-04\n", "line 3: .* may have lost the seconds"),
        ("time (days)\n45740.38\n45740.38\n", "line 3: .* may have lost the seconds"),
        ("time\n00:59.1\n01:01.3\n", "line 2: .* a spreadsheet has lost the date and the hour"),
        ("time\n20250304090059\n20250304090101\n", "line 2: .* without separators; write it as 2026-03-02 09:00:01"),
        ("time\n20250304090059.25\n20250304090101.5\n", "without separators"),
        ("time\n20250304090059250\n20250304090101500\n", "without separators"),
        ("time\n202503040959\n202503041001\n", "without separators"),
        ("time\n250304090059\n250304090101\n", "without separators"),
        ("time\n2025030423\n2025030500\n", "without separators"),
        ("time\n20250331\n20250401\n", "without separators"),
        ("time\n24032025090059\n24032025090101\n", "name the unit"),
        ("time\n20250304T090059Z\n20250304T090101Z\n", "without separators"),
        ("time\n090059\n090101\n", "without separators"),
        ("date,time\n20250304,90059\n20250304,90101\n", "without separators"),
    ],
    ids=lambda value: value[:30],
)
def test_rounded_times_and_compact_dates_are_refused(read, text, message):
    with pytest.raises(ParameterError, match=message):
        read(text)


@pytest.mark.parametrize(
    ("text", "last"),
    [
        ("time\n1.741080000000000000e+12\n1.741080001500000000e+12\n", 1.5),
        ("time\n1.74108e+12\n1741080001500\n", 1.5),
        ("time\n1.74108000000000E+018\n1.74108000150000E+018\n", 1.5),
        ("time\n0\n1E+03\n", 1000),
        ("time\n1700000000\n1700010000\n", 10_000),
        ("time (ms)\n20250304090059\n20250304090101\n", 0.042),
        ("time\n1701011200\n1701011201\n", 1),
        ("time\n1701011200000\n1701011201000\n", 1),
        ("time (days)\n45740.37506\n45740.37506\n", 0),
        ("time\n000001\n000002\n", 2),
        ("time\n2025-03-04 09:00\n2025-03-04 09:01\n", 60),
        ("time\n2025-03-04 09:00:00\n2025-03-04 09:00:00\n", 0),
    ],
)
def test_exact_times_that_resemble_rounded_ones_or_dates_are_read(read, text, last):
    assert read(text)[0][-1].time == last * 1_000_000
