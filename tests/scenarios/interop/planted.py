"""Planted bugs in the client, the A2A servers and the tool server."""

from scenarios.interop.protocol.a2a_server import A2aServer
from scenarios.interop.protocol.client import Client
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.protocol.tool_server import ToolServer
from tests.support.planted import without


class NewKeyPerAttempt(RemoteAgent):
    """gives each attempt at a tool call its own idempotency key"""

    def idempotency_key(self, task, call):
        return super().idempotency_key(task, f"{call}.{task.attempts}")


class KeepsDeadSession(RemoteAgent):
    """does not initialize again when the tool server has lost its session"""

    def on_rpc_error(self, sender, reply):
        pass


class ForgetsResults(ToolServer):
    """loses the stored results of tool calls in a crash"""

    durable = without(ToolServer, "results")


class IgnoresMessageId(A2aServer):
    """creates a new task for a repeated message"""

    def on_send_message(self, sender, request):
        self.store.by_message.clear()
        super().on_send_message(sender, request)


class SkipsArtifact(Client):
    """accepts a completed task whose artifact was lost"""

    def retry(self, message_id):
        delegation = self.workload.open[message_id]
        if delegation.is_completed:
            delegation.result = ""
            self.complete(delegation)
        else:
            super().retry(message_id)


FAULTY = (NewKeyPerAttempt, KeepsDeadSession, ForgetsResults, IgnoresMessageId, SkipsArtifact)
