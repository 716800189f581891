"""The line about a dropped message says what became of its retries."""

from swarmscope import MILLISECOND, Agent, Message, Role, Scenario, linearizable
from tests.support.explanations import assert_tells, checked_summary, played


class Put(Message):
    value: int


class Get(Message):
    pass


class Ack(Message):
    value: int


class Writer(Agent):
    """Writes 7 at 100 ms and 9 at 350 ms. It completes each write at once, and resends it until it is acknowledged."""

    def on_start(self):
        self.ctx.set_timer(("write", 7), 100 * MILLISECOND)
        self.ctx.set_timer(("write", 9), 350 * MILLISECOND)

    def on_timer(self, name):
        action, value = name
        if action == "write":
            self.ctx.returned(self.ctx.invoked("write", "x", value))
        self.ctx.send(self.ctx.peers("store")[0], Put(value))
        self.ctx.set_timer(("resend", value), 100 * MILLISECOND)

    def on_ack(self, sender, ack):
        self.ctx.cancel_timer(("resend", ack.value))


class Reader(Agent):
    def on_start(self):
        self.ctx.set_timer("read", 500 * MILLISECOND)

    def on_timer(self, name):
        self.operation = self.ctx.invoked("read", "x")
        self.ctx.send(self.ctx.peers("store")[0], Get())

    def on_ack(self, sender, ack):
        self.ctx.returned(self.operation, ack.value)


class Store(Agent):
    """Stores any write, also an outdated one."""

    def on_put(self, sender, put):
        self.value = put.value
        self.ctx.send(sender, Ack(put.value))

    def on_get(self, sender, get):
        self.ctx.send(sender, Ack(self.value))


class LateWrites(Scenario):
    name = title = "late-writes"
    roles = (Role("writer", Writer, 1), Role("reader", Reader, 1), Role("store", Store, 1))
    invariants = (linearizable(),)


def test_a_retry_that_arrives_has_its_number_its_time_and_the_messages_that_overtook_it():
    script = "at 0s latency 10ms\nat 50ms partition writer | store\nat 320ms heal"
    assert_tells(
        checked_summary(played(LateWrites, {}, 1, script, 1), "linearizable"),
        r"writer's Put value=7 to store is dropped by the partition\. Retry 3 arrives at 0\.410s, behind 1 newer one",
    )
