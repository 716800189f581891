"""The invariants notice a root that skips a job or ignores dependencies."""

import pytest

from scenarios.hierarchy.protocol.root import Root
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class SkipsJobOnRestart(Root):
    def on_restart(self):
        self.jobs.next_job(self.ctx.calendar.now)
        super().on_restart()


class NeverStartsNextJob(Root):
    def resume(self):
        if not self.jobs.started:
            super().resume()


class IgnoresDependencies(Root):
    def release_arrivals(self):
        self.delegate_ready(self.job, list(self.job.tasks))


def test_a_restart_must_not_skip_a_job():
    assert_violates(
        "jobs-in-order", Planted("hierarchy", SkipsJobOnRestart), "at 100ms crash root\nat 200ms restart root", jobs=3
    )


def test_a_job_that_never_starts_is_pending():
    assert_violates("all-jobs-done", Planted("hierarchy", NeverStartsNextJob))


def test_a_task_must_wait_for_its_dependencies(tmp_path):
    tasks = tmp_path / "tasks.csv"
    tasks.write_text("id,size,dependencies\nmix,1,\nbake,1,mix\n")
    assert_violates("dependencies-first", Planted("hierarchy", IgnoresDependencies), tasks=str(tasks), until=3)
