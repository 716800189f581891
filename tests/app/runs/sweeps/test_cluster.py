"""Tests of sweeps on a real Dask cluster, with one worker process on the loopback interface."""

import gc
import os
import socket
import sys
from pathlib import Path

import pytest

import swarmscope
from app.base.system.worker_pool import WorkerError
from app.entry.commandline.cli import main
from app.runs.sweeps.cluster import REPLY_TIMEOUT_S, DaskPool
from app.runs.sweeps.folder import RowWriter, SweepFolder
from tests.support.examples import RELAY

pytestmark = pytest.mark.integration

SWEEP = ["-p", "agents=2,3", "--seeds", "10"]


@pytest.fixture(autouse=True)
def _long_connect_timeout(monkeypatch):
    """Let a busy machine take as long to connect as to reply."""
    monkeypatch.setattr("app.runs.sweeps.cluster.CONNECT_TIMEOUT_S", REPLY_TIMEOUT_S)


def local_cluster(**options):
    distributed = pytest.importorskip("distributed")
    return distributed.LocalCluster(
        host="127.0.0.1",
        protocol="tcp",
        dashboard_address="127.0.0.1:0",
        scheduler_kwargs={"dashboard": False},
        threads_per_worker=1,
        silence_logs="CRITICAL",
        **options,
    )


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """A cluster whose worker has its own working directory, as it would on another machine."""
    folder = tmp_path_factory.mktemp("worker")
    with local_cluster(n_workers=1, local_directory=str(folder / "dask")) as cluster:
        cluster.worker_folder = folder
        yield cluster
    gc.collect()  # Dask's abandoned tasks log their exceptions when they are freed, which must not disturb other tests.


@pytest.fixture
def client(cluster):
    with cluster.get_client() as client:
        if not client.nthreads():  # an earlier test killed the worker
            remove_workers(cluster)
            cluster.scale(1)
        client.wait_for_workers(1, timeout=60)
        client.run(os.chdir, str(cluster.worker_folder))
        yield client


@pytest.fixture
def sweep(cluster, client, capsys, monkeypatch, tmp_path):
    """Run `swarmscope sweep` on the cluster into the folder `out`, and return its exit status and standard error."""
    monkeypatch.chdir(tmp_path)

    def run(*arguments, address=cluster.scheduler_address):
        status = main(["sweep", *arguments, "--cluster", address, "--out", "out", "--json"])
        return status, capsys.readouterr().err

    return run


def remove_workers(cluster):
    cluster.scale(0)
    cluster.sync(cluster._correct_state)  # scale() does not wait


def stored():
    return sorted(SweepFolder(Path("out")), key=lambda row: (row["seed"], row["params"]["agents"]))


def local_rows(relay):
    return swarmscope.sweep(relay, {"agents": [2, 3]}, seeds=10, jobs=1)


def after_first_row(monkeypatch, action):
    """Call `action` once, when the sweep has stored its first row."""
    add = RowWriter.add
    actions = [action]

    def add_and_act(self, row):
        add(self, row)
        if actions:
            actions.pop()()

    monkeypatch.setattr(RowWriter, "add", add_and_act)


def test_a_stuck_or_printing_handler_does_not_block_the_worker(sweep):
    shorten_timeout = (
        "import os, time\nfrom app.base.recovery import watchdog\n"
        f"if os.getpid() != {os.getpid()}: watchdog.TIMEOUT_S = 0.5\n"
    )
    stuck = "print('stuck', flush=True)\n            time.sleep(10**6)"
    Path("stuck.py").write_text(shorten_timeout + RELAY.replace('raise ValueError("stumbled")', stuck), "utf-8")
    assert sweep("./stuck.py", "-p", "agents=2", "-p", "stumble=yes,no", "--seeds", "1") == (1, "")
    assert {row["params"]["stumble"]: row["failures"] for row in stored()} == {True: 1, False: 0}


@pytest.mark.parametrize(
    ("name", "value", "message"),
    [
        ("__version__", "9.9", f"has Swarmscope version {swarmscope.__version__}, not 9.9"),
        ("hash_source", lambda scenario: "edited", "has different source code for Swarmscope's engine or scenarios"),
    ],
)
def test_a_worker_with_another_swarmscope_is_refused(sweep, client, relay, monkeypatch, name, value, message):
    monkeypatch.setattr(f"app.runs.sweeps.fingerprint.{name}", value)
    status, error = sweep(relay, *SWEEP)
    [worker] = client.nthreads()
    assert (status, stored()) == (2, [])
    assert f"the Dask worker {worker} {message}" in error


def test_a_worker_without_swarmscope_is_refused(sweep, client, relay):
    client.run(exec, "import sys; sys.modules['app.runs.sweeps.remote'] = None", {})
    try:
        status, error = sweep(relay, *SWEEP)
    finally:
        client.run(exec, "import sys; del sys.modules['app.runs.sweeps.remote']", {})
    assert status == 2 and "does not have this version of Swarmscope" in error


def test_a_worker_with_another_copy_of_an_imported_module_is_refused(sweep, cluster, client, monkeypatch, tmp_path):
    Path("relay_rules.py").write_text("LAPS = 1")
    (cluster.worker_folder / "relay_rules.py").write_text("LAPS = 2")
    monkeypatch.syspath_prepend(tmp_path)
    client.run(exec, f"import sys; sys.path.insert(0, {str(cluster.worker_folder)!r})", {})
    Path("own.py").write_text(f"{RELAY}\nfrom relay_rules import LAPS\n", "utf-8")
    status, error = sweep("./own.py", *SWEEP)
    assert (status, stored()) == (2, [])
    assert "has different source code for the module relay_rules" in error


def test_a_worker_with_another_copy_of_an_input_file_is_refused(sweep, cluster):
    Path("load.csv").write_text("0.1\n0.2\n")
    (cluster.worker_folder / "load.csv").write_text("0.1\n0.3\n")
    status, error = sweep("scaling", "-p", "arrivals=trace", "-p", "trace=load.csv", "--seeds", "1")
    assert status == 2 and "has different contents in the input file load.csv" in error


def test_an_error_in_a_run_names_the_run(sweep):
    Path("faults.txt").write_text("at 1ms crash r-3")
    Path("own.py").write_text(RELAY, "utf-8")
    status, error = sweep("./own.py", "-p", "agents=2", "--seeds", "1", "--script", "faults.txt")
    assert status == 2 and "with agents=2, seed 0:" in error


def test_a_sweep_waits_for_a_new_worker_after_losing_the_last_one(sweep, cluster, relay, monkeypatch):
    notices = []

    def add_worker(message):
        notices.append(message)
        cluster.scale(1)

    monkeypatch.setattr("app.runs.sweeps.resume.print_error", add_worker)
    after_first_row(monkeypatch, lambda: remove_workers(cluster))
    assert sweep(relay, *SWEEP) == (0, "")
    assert notices == [f"waiting for Dask workers; start some with: dask worker {cluster.scheduler_address}"]
    assert stored() == local_rows(relay)


def test_a_sweep_resumes_after_losing_its_scheduler(sweep, relay, monkeypatch):
    with local_cluster(n_workers=1, processes=False) as doomed:
        after_first_row(monkeypatch, doomed.close)
        status, error = sweep(relay, *SWEEP, address=doomed.scheduler_address)
    assert status == 2 and "Traceback" not in error
    assert "lost the connection to the Dask scheduler" in error
    assert f"after {len(stored())} of 20 runs; repeat the command to resume" in error
    assert sweep(relay, *SWEEP, "--jobs", "1") == (0, "")
    assert stored() == local_rows(relay)


def test_a_batch_that_keeps_killing_its_worker_stops_the_sweep(sweep, cluster, monkeypatch):
    monkeypatch.setattr(cluster.scheduler, "allowed_failures", 0)
    kill_worker = f"if os.getpid() != {os.getpid()}: os.kill(os.getppid(), 9)"  # the parent is the Dask worker
    Path("fatal.py").write_text("import os\n" + RELAY.replace('raise ValueError("stumbled")', kill_worker), "utf-8")
    status, error = sweep("./fatal.py", "-p", "stumble=yes", "--seeds", "1")
    assert status == 2 and "Dask workers died repeatedly" in error and "repeat the command to resume" in error


def test_an_unreachable_scheduler_is_reported(monkeypatch):
    pytest.importorskip("distributed")
    monkeypatch.setattr("app.runs.sweeps.cluster.CONNECT_TIMEOUT_S", 0.2)
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))  # bound but not listening, so connections are refused
        address = f"tcp://127.0.0.1:{reserved.getsockname()[1]}"
        with pytest.raises(WorkerError, match=f"cannot connect to a Dask scheduler at {address}"):
            DaskPool(abs, address)


def test_without_dask_the_error_names_the_extra(monkeypatch):
    monkeypatch.setitem(sys.modules, "distributed", None)
    with pytest.raises(WorkerError, match="--cluster needs the package distributed; install it with: "):
        DaskPool(abs, "unused")
