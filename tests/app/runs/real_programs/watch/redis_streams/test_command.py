"""`swarmscope watch redis` refuses invalid input before it connects."""

import pytest

from app.runs.real_programs.watch.redis_streams.reader import StreamReader
from engine.base.errors import SwarmscopeError
from tests.support.cli import command_error


@pytest.fixture
def url(tmp_path):
    return f"unix://{tmp_path}/absent.sock"


@pytest.mark.parametrize(
    "url",
    [
        "host.invalid:6379",
        "http://:hunter2@host.invalid",
        "redis://:hunter2@host.invalid:port",
        "redis://:hunter2@host.invalid/first",
        "redis://:1/hunter2@host.invalid",
        "redis://:hunter2@host.invalid?colour=red",
    ],
)
def test_an_invalid_url_is_refused_and_not_repeated(url):
    with pytest.raises(SwarmscopeError, match="invalid Redis URL") as caught:
        StreamReader(url)  # it does not connect
    assert "hunter2" not in str(caught.value)


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (("--workers", "2"), "needs a program"),
        (("--", "true"), "needs --workers"),
        pytest.param(("--workers", "1", "--", "./absent"), "there is no such file", marks=pytest.mark.posix),
        (("--stuck-after", "soon"), "--stuck-after=soon is invalid"),
    ],
)
def test_invalid_options_are_refused(capsys, url, arguments, expected):
    assert expected in command_error(capsys, "watch", "redis", url, *arguments)


@pytest.mark.parametrize(
    ("command", "workers", "expected"),
    [
        ("crash redis", (), "add --workers N"),
        pytest.param(
            "crash redis",
            ("--workers", "1", "--", "true"),
            "redis is not a process that Swarmscope started",
            marks=pytest.mark.posix,
        ),
        pytest.param("freeze 1", ("--workers", "1", "--", "true"), "1 of worker", marks=pytest.mark.posix),
        pytest.param("loss 10%", ("--workers", "1", "--", "true"), "needs a proxy", marks=pytest.mark.posix),
    ],
)
def test_impossible_faults_in_a_script_are_refused(capsys, tmp_path, url, command, workers, expected):
    (tmp_path / "faults.txt").write_text(f"at 1s {command}", encoding="utf-8")
    message = command_error(capsys, "watch", "redis", url, "--script", str(tmp_path / "faults.txt"), *workers)
    assert expected in message and "line 1" in message
