"""`swarmscope node` does not pass a program that hangs, or a search whose faults affect nothing."""

import json

import pytest

from app.entry.commandline.cli import main
from tests.support.processes import PYTHON

pytestmark = [pytest.mark.integration, pytest.mark.posix]

PROGRAM = """
import json, sys, time

def send(dest, **body):
    print(json.dumps({"src": message["dest"], "dest": dest, "body": body}), flush=True)

values, started = [], time.time()
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if "msg_id" not in body or "in_reply_to" in body:
        values += body.get("values", [])
        continue
    is_final = message["dest"] == "n1" and time.time() - started > 1.5
    reply = {"type": body["type"] + "_ok", "value": values}
    BUG
    if body["type"] == "init":
        peers = sorted(set(body["node_ids"]) - {body["node_id"]})
    elif body["type"] == "add":
        values.append(body["element"])
        for peer in peers:
            send(peer, type="copy", values=values[-1:])
    send(message["src"], in_reply_to=body["msg_id"], **reply)
"""
HANGS = "if is_final: continue"
RAISES = "if body['type'] == 'add': print('KeyError: amount', *range(30), sep='\\n', file=sys.stderr); continue"


@pytest.fixture
def node(capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(bug, *options, status, nodes="2"):
        (tmp_path / "node.py").write_text(PROGRAM.replace("BUG", bug))
        test = ("-w", "g-set", "--nodes", nodes, "--time-limit", "1", "--virtual-time", "--headless")
        assert main(["node", *test, *options, "--", *PYTHON, "node.py"]) == status
        return capsys.readouterr()

    return run


def test_a_pass_states_its_evidence_and_needs_no_read_from_a_crashed_node(node):
    lines = node(HANGS, "--strict", "--command", "at 900ms crash n1", status=0).out.splitlines()
    assert lines[-4] == "✓ All checks passed." and lines[-1] == "Faults that took effect: crash"


def test_a_running_node_must_answer_its_final_read(node):
    (found,) = json.loads(node(HANGS, "--json", status=1).out)["violations"]
    assert (found["anomaly"], [call["node"] for call in found["evidence"]]) == ("unanswered final read", ["n1"])


@pytest.mark.parametrize(
    ("bug", "options", "reason"),
    [
        (HANGS, ("--command", "at 900ms crash n2"), "a fault outlasted the time limit"),
        (HANGS, ("--recovery", "1", "--timeout", "1"), "raise --timeout"),
        ("if is_final: time.sleep(6)", (), "raise --timeout"),
        ("if is_final: reply = {'type': 'error', 'code': 11}", (), "error replies"),
    ],
)
def test_a_failed_final_read_that_proves_no_hang_is_inconclusive(node, bug, options, reason):
    result = json.loads(node(bug, "--json", *options, status=0).out)
    assert result["valid"] is None and reason in result["evidence"]["inconclusive"]


@pytest.mark.parametrize(
    ("bug", "options", "status"),
    [(HANGS, (), 1), ("", ("--command", "at 2s crash n1"), 0), ("", ("--command", "at 2s freeze n1"), 0)],
)
def test_a_hung_node_does_not_pass_a_workload_without_final_reads(node, bug, options, status):
    echo = f"reply['echo'] = body.get('echo')\n    {bug}"
    out = node(echo, "-w", "echo", "--time-limit", "10", "--strict", *options, status=status).out
    assert ("n1 stopped answering" in out) == bool(status)


@pytest.mark.parametrize("workload", ["echo", "unique-ids"])
@pytest.mark.parametrize("time_limit", ["2", "20"])  # the shorter test has one timeout before its follow-up
def test_a_node_that_hangs_without_a_fault_fails(node, workload, time_limit):
    bug = "reply.update(echo=body.get('echo'), id=[message['src'], body['msg_id']])\n    " + HANGS
    result = json.loads(node(bug, "-w", workload, "--time-limit", time_limit, "--json", status=1).out)
    assert [(found["anomaly"], found["evidence"][0]["node"]) for found in result["violations"]] == [("hang", "n1")]


@pytest.mark.parametrize(
    ("bug", "options", "valid"),
    [
        ("if is_final and not values: values.append(1); continue", ("--time-limit", "2"), None),
        (
            "if is_final and not values: values.append(1); continue",
            ("--time-limit", "2", "--availability", "0.5"),
            True,
        ),
        ("if body['type'] == 'echo' and time.time() - started < 1: continue", ("--time-limit", "8"), True),
        ("if is_final: time.sleep(6)", ("--time-limit", "20"), None),
        (HANGS, ("--time-limit", "20", "--command", "at 1s crash n1", "--command", "at 1.1s restart n1"), None),
    ],
    ids=["one lost request", "within the availability", "while starting", "slow", "after a fault"],
)
def test_timeouts_that_prove_no_hang_do_not_fail(node, bug, options, valid):
    out = node(f"reply['echo'] = body.get('echo')\n    {bug}", "-w", "echo", *options, "--json", status=0).out
    assert json.loads(out)["valid"] is valid


def test_a_node_that_answers_every_other_request_does_not_pass(node):
    bug = "reply['echo'] = body.get('echo'); values.append(1)\n    if len(values) % 2 and values[1:]: continue"
    out = node(bug, "-w", "echo", "--time-limit", "30", "--strict", status=1, nodes="1").out
    assert "? Inconclusive: " in out and "timed out although the test had no fault" in " ".join(out.split())
    assert "highest latency of a successful" in out


def test_the_default_time_limit_skips_no_command(capsys, tmp_path):
    (tmp_path / "node.py").write_text(PROGRAM.replace("BUG", ""))
    options = ["-w", "g-set", "--nodes", "2", "--rate", "1", "--virtual-time", "--command", "at 25s crash n1", "--json"]
    assert main(["node", *options, "--", *PYTHON, str(tmp_path / "node.py")]) == 0
    result = json.loads(capsys.readouterr().out)
    assert (result["commands"], result["params"]["time_limit"]) == (["at 25s crash n1"], 45)


def test_strict_stops_at_the_first_inconclusive_test(node):
    out, err = node(HANGS, "--recovery", "1", "--timeout", "1", "--strict", "--test-count", "3", status=1)
    assert "? Inconclusive: " in out and "test 1 of 3" in err and "test 2" not in err


def test_the_error_of_a_node_that_does_not_answer_is_shown(node):
    out, err = node(RAISES, "--rate", "100", "--timeout", "300ms", status=1)
    assert "n1 did not answer" in out and "KeyError: amount" in out
    assert "although there was no fault" in err and "--concurrency" not in err


def test_a_search_in_which_no_write_succeeds_is_inconclusive(node):
    out = node(RAISES, "--hunt", "--budget", "2", "--jobs", "1", "--strict", status=1).out
    assert out.startswith("? Inconclusive: no-lost-values has no verdict (no add request succeeded)")


@pytest.mark.parametrize("search", [("--budget", "2"), ("--exhaustive", "1")])
def test_a_search_suggests_service_faults_if_no_fault_affects_a_message(node, search):
    uses_service = "send('lin-kv', type='read', key=1, msg_id=1)"
    headline = node(uses_service, "--hunt", *search, "--jobs", "1", status=0, nodes="1").out.splitlines()[0]
    assert headline.startswith("? Inconclusive: ") and "add --service-faults" in headline


@pytest.mark.parametrize(("log", "status"), [("KeyError: amount", 1), ("busy", 0)])
def test_a_search_reports_requests_that_time_out_without_faults(node, log, status):
    bug = f"if body['type'] == 'add' and len(values) > 2: print({log!r}, file=sys.stderr); continue"
    out, err = node(bug, "--hunt", "--faults", "latency", "--budget", "4", "--jobs", "1", "--strict", status=status)
    assert "in a test without faults" in (out if status else err)
    assert (log in out) == bool(status)


def test_a_violation_shows_the_error_of_a_node_that_still_answers(node):
    bug = "if body['type'] == 'add': peers = []; print('TypeError: gossip', *range(30), sep='\\n', file=sys.stderr)"
    out = node(bug, "--rate", "20", status=1).out
    assert "n1 logged an error" in out and "TypeError: gossip" in out
