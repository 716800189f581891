"""`swarmscope node` with real processes: the example nodes, broken copies, recordings and errors."""

import json
import shlex

import pytest

from app.entry.commandline.cli import main
from tests.support.cli import command_error, command_output
from tests.support.processes import EXAMPLE_NODES, PYTHON, broken_copy

pytestmark = pytest.mark.integration

PATIENT = ("--nodes", "2", "--init-timeout", "90s", "--timeout", "90s")
ANSWER_INIT = (
    "import json, sys; name = json.loads(input())['dest'];"
    "print(json.dumps({'src': name, 'dest': 'c0', 'body': {'type': 'init_ok', 'in_reply_to': 1}}), flush=True);"
)


def run_node(capsys, workload, file, *options, status):
    arguments = ("-w", workload, "--time-limit", "1s", "--rate", "100", "--json", *PATIENT, *options)
    return json.loads(output_of(capsys, *arguments, "--", *PYTHON, str(file), status=status).out)


def output_of(capsys, *arguments, status):
    """Run `node`, which may warn about a missed rate on a busy machine."""
    found = main(["node", *arguments])
    output = capsys.readouterr()
    assert found == status, output
    return output


def executable(folder, code):
    """Return a file in `folder` that runs the Python `code`."""
    (folder / "code.py").write_text(code, encoding="utf-8")
    file = folder / "node"
    file.write_text(f'#!/bin/sh\nexec {shlex.join([*PYTHON, str(folder / "code.py")])} "$@"\n', encoding="utf-8")
    file.chmod(0o755)
    return file


def script(folder, text):
    (folder / "faults.txt").write_text(text, encoding="utf-8")
    return "--script", str(folder / "faults.txt")


def anomalies(result):
    return [(found["invariant"], found["anomaly"]) for found in result["violations"]]


def test_ids_stay_unique_across_a_restart_and_the_recording_needs_no_program(capsys, tmp_path, monkeypatch):
    program = broken_copy(
        tmp_path, "unique_ids.py", '"body": reply})', '"body": reply, "x": "\\u2028 #"}, ensure_ascii=False)'
    )
    faults = script(tmp_path, "at 0s crash n2\nat 0.2s freeze n1\nat 0.3s thaw n1\nat 0.5s restart n2")
    recording = str(tmp_path / "run.swarm")
    result = run_node(capsys, "unique-ids", program, *faults, "--record", recording, "--timeout", "6s", status=0)
    assert result["valid"] is True
    assert len(result["commands"]) == 4

    monkeypatch.delattr("subprocess.Popen")
    verified = command_output(capsys, "replay", recording, "--verify")
    assert "is complete and was not changed" in verified
    assert "restart n2" in verified and "says" not in verified
    command_output(capsys, "diff", recording, recording)
    analysis = json.loads(command_output(capsys, "analyze", recording, "--json", "--every-event"))
    assert analysis["digest"] == result["digest"]
    assert "violation" not in [finding["kind"] for finding in analysis["findings"]]
    command_output(capsys, "export", recording, "--to", "csv", "--out", str(tmp_path / "metrics.csv"))
    assert "availability" in (tmp_path / "metrics.csv").read_text(encoding="utf-8")


def test_ids_without_a_prefix_are_caught(capsys, tmp_path):
    program = broken_copy(tmp_path, "unique_ids.py", "{name}-{started}-", "")
    assert anomalies(run_node(capsys, "unique-ids", program, status=1)) == [("ids-unique", "duplicate id")]


PARTITION = "at 0s partition n1 | n2"


def test_broadcast_survives_a_partition(capsys, tmp_path):
    options = (*script(tmp_path, PARTITION), "--recovery", "6s")
    result = run_node(capsys, "broadcast", EXAMPLE_NODES / "broadcast.py", *options, status=0)
    assert result["valid"] is True
    assert result["stderr"]["n1"] == ["n1 has the neighbours n2"]


def test_broadcast_without_retries_is_caught(capsys, tmp_path):
    program = broken_copy(tmp_path, "broadcast.py", "if pending:", "if False:")
    result = run_node(capsys, "broadcast", program, *script(tmp_path, PARTITION), "--recovery", "0", status=1)
    assert anomalies(result) == [("no-lost-values", "lost value")]


CONTENTION = ("--latency", "20ms", "--clients", "4", "--time-limit", "2s")


def test_transactions_are_strictly_serializable(capsys):
    result = run_node(capsys, "txn-list-append", EXAMPLE_NODES / "transactions.py", *CONTENTION, status=0)
    assert result["valid"] is True
    assert result["metrics"]["messages_per_operation"] == 4


def test_transactions_that_overwrite_each_other_are_caught(capsys, tmp_path):
    program = broken_copy(tmp_path, "transactions.py", '"cas", "from": before, "to": after', '"write", "value": after')
    [(invariant, _)] = anomalies(run_node(capsys, "txn-list-append", program, *CONTENTION, status=1))
    assert invariant == "isolation"


HUB_NODE = """
import json, sys
print("arguments:", *sys.argv[1:], file=sys.stderr)
values = []
def send(dest, body):
    print(json.dumps({"src": message["dest"], "dest": dest, "body": body}))
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "init":
        nodes = body["node_ids"]
    elif body["type"] == "broadcast" and body["message"] not in values:
        values.append(body["message"])
        for other in nodes * 5 if message["dest"] == "n0" else ["n0"]:  # enough copies for a burst
            send(other, {"type": "broadcast", "message": body["message"]})
    if "msg_id" in body:
        fields = {"messages": values or None} if body["type"] == "read" else {}
        send(message["src"], {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **fields})
    sys.stdout.flush()
"""
SHORT_BROADCAST = ("-w", "broadcast", "--time-limit", "1", "--rate", "30", "--recovery", "3", *PATIENT)


def test_bin_takes_maelstroms_command_line(capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(executable(tmp_path, HUB_NODE).parent)
    options = ("--bin", "node", "one", "--latency", "100", "--concurrency", "2n", "--availability", "total")
    logs = ("--log-stderr", "--log-net-send", "--log-net-recv", "--record", "run.swarm", "--json")
    out, err = output_of(capsys, *SHORT_BROADCAST, *options, *logs, "--", "--two", status=0)
    result = json.loads(out)
    assert result["valid"] is True
    assert result["metrics"]["stable_latency_max"] is not None
    assert "n0 stderr: arguments: one --two\n" in err
    assert 'n1 recv: {"id":' in err and 'n1 send: {"src": "n1"' in err
    assert "was not changed" in command_output(capsys, "replay", "run.swarm", "--verify")


def test_an_option_with_a_typographic_dash_gives_a_warning(capsys):
    err = output_of(capsys, "--bin", "false", "\N{EN DASH}-nemesis", "partition", status=2).err
    assert "goes to the program; did you mean --nemesis?" in err


@pytest.mark.parametrize(("separator", "is_warned"), [((), True), (("--",), False)])
def test_an_argument_before_the_separator_gives_a_warning(capsys, separator, is_warned):
    err = output_of(capsys, "--bin", "false", "--nemesis", "partition", *separator, "kill", status=2).err
    assert ("kill goes to the program as an argument" in err) == is_warned


def test_without_bin_a_message_to_n0_is_explained(capsys, tmp_path):
    program = str(executable(tmp_path, HUB_NODE))
    err = output_of(capsys, *SHORT_BROADCAST, "--recovery", "0", "--", program, status=1).err
    assert "sent a message to n0, but the nodes are named from n1; use --bin" in err


def test_tests_are_repeated_with_new_seeds_until_one_fails(capsys, tmp_path):
    ids = (EXAMPLE_NODES / "unique_ids.py").read_text(encoding="utf-8")
    program = executable(tmp_path, ids)
    options = ("-w", "unique-ids", "--time-limit", "0.5", "--rate", "50", *PATIENT, "--bin", str(program), "--json")
    recording = ("--record", str(tmp_path / "run.swarm"))
    result = json.loads(output_of(capsys, *options, *recording, "--test-count", "2", "--seed", "5", status=0).out)
    assert (result["tests"], result["seed"]) == (2, 6)
    executable(tmp_path, ids.replace("{name}-{started}-{count}", "same"))
    out, err = output_of(capsys, *options, "--test-count", "3", status=1)
    assert json.loads(out)["tests"] == 1 and "test 1 of 3, --seed 0: failed" in err


def test_the_nemesis_skips_a_node_that_is_already_down(capsys, tmp_path):
    faults = (*script(tmp_path, "at 0s crash n1,n2"), "--nemesis", "pause", "--nemesis-interval", "0.1")
    options = (*faults, "--timeout", "0.1", "--record", str(tmp_path / "run.swarm"))
    result = run_node(capsys, "unique-ids", EXAMPLE_NODES / "unique_ids.py", *options, status=1)
    assert anomalies(result) == [("available", "unavailable")]
    assert "was not changed" in command_output(capsys, "replay", str(tmp_path / "run.swarm"), "--verify")


def test_a_node_that_exits_later_fails_the_test(capsys):
    program = (*PYTHON, "-c", ANSWER_INIT + "input(); raise KeyError('oops')")
    options = ("--init-timeout", "90s", "--nodes", "1", "--time-limit", "1s", "--timeout", "6s")
    text = command_output(capsys, "node", "-w", "echo", *options, "--", *program, status=1)
    assert "n1 exited with status 1 (standard error: KeyError: 'oops')" in " ".join(text.split())


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("import missing_module", "died at start: "),
        ("print('Starting \\x1b[31m', flush=True); input(); input()", "wrote a line that is not JSON: Starting �[31m"),
        ("print('[1]', flush=True); input(); input()", "wrote a line that is not a message"),
        ("import os; os.write(1, b'\\xff\\n'); input(); input()", "not JSON in UTF-8"),
        (ANSWER_INIT.replace("init_ok", "error") + "input()", "answered init with"),
        (ANSWER_INIT + "input(); print('debug', flush=True); input()", "wrote a line that is not JSON: debug"),
    ],
)
def test_a_program_that_breaks_the_protocol_is_refused(capsys, code, expected):
    assert expected in command_error(capsys, "node", "-w", "echo", *PATIENT, "--", *PYTHON, "-c", code)


def test_a_silent_program_is_refused(capsys):
    message = command_error(
        capsys, "node", "-w", "echo", "--init-timeout", "0.2s", "--nodes", "1", "--", "sleep", "600"
    )
    assert message.startswith("n1 did not answer init within 0.2s")


def test_a_program_that_cannot_start_is_refused(capsys, tmp_path):
    file = tmp_path / "node.py"
    command = ("node", "-w", "echo", *PATIENT, "--", str(file))
    assert "there is no such file" in command_error(capsys, *command)
    file.write_text("#!/no/such/interpreter\n", encoding="utf-8")
    assert "chmod +x" in command_error(capsys, *command)
    file.chmod(0o755)
    assert "check its #! line" in command_error(capsys, *command)


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        (("-w", "echoes"), "--workload=echoes is invalid"),
        ((), "Missing option '-w'"),
        (("-w", "echo", "--no-ssh"), "--no-ssh does not apply to Swarmscope; the nodes are local"),
        (("-w", "echo", "--nodes-file=hosts"), "list the names with --nodes"),
        (("test", "-w", "echo"), "remove `test`"),
        (("-w", "echo", "--nodes", "0"), "--nodes=0 is invalid"),
        (("-w", "txn-rw-register", "--consistency-models", "acid"), "no consistency model 'acid'"),
    ],
)
def test_invalid_options_are_refused(capsys, options, expected):
    assert expected in command_error(capsys, "node", *options, "--", "cat")


def test_a_script_error_names_its_line(capsys, tmp_path):
    message = command_error(capsys, "node", "-w", "echo", *script(tmp_path, "crash n9"), "--", "cat")
    assert "faults.txt, line 1" in message


def test_run_points_to_the_command(capsys):
    assert main(["run", "node"]) == 2
    assert "swarmscope node" in capsys.readouterr().err


@pytest.mark.parametrize(
    "flag",
    [
        "--nodes",
        "--node-count",
        "--key-count",
        "--max-txn-length",
        "--rate",
        "--time-limit",
        "--latency",
        "--clients",
        "--timeout",
        "--recovery",
        "--topology",
        "--availability",
    ],
)
def test_an_error_names_the_flag(capsys, flag):
    message = command_error(capsys, "node", "-w", "echo", flag, "-1", "--", "cat")
    assert message.startswith(f"{flag}=-1 is invalid: ") and f"{flag} must be" in message
