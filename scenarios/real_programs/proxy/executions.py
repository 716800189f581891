"""Finds the work that a server receives again, and decides whether it certainly ran twice."""

from msgspec import Struct
from msgspec.structs import replace

from scenarios.real_programs.proxy.messages import Message
from scenarios.real_programs.proxy.notes import RepeatedExecution

MAX_ATTEMPTS = 100  # that are remembered of one piece of work


class Work(Struct):
    """The attempts of one piece of work that have reached the server."""

    latest: int  # the number of the request
    session: str = ""  # of that request
    is_unique: bool = False  # whether all attempts have the same message id
    done: list[str] = []  # the executions that the server has confirmed
    unconfirmed: list[RepeatedExecution] = []  # the findings that are not certain yet
    first: int = 0  # the number of the request that arrived first; 0 in older snapshots
    earlier_session: str = ""  # of the attempt before the latest

    def repeat(self, request: Message) -> RepeatedExecution:
        """Record the arrival of another attempt, and return its finding."""
        finding = RepeatedExecution(request.subject, request.number, self._reason(request), request.hint)
        if request.number != self.latest:
            self.earlier_session = self.session
        self.latest, self.session = request.number, request.session
        self.is_unique &= request.is_unique
        self.unconfirmed = [*self.unconfirmed[-MAX_ATTEMPTS:], finding]
        return finding

    def confirm(self, reply: Message) -> RepeatedExecution | None:
        """Record a successful `reply` to an attempt. Return the finding that it makes certain, if there is one.

        A server may answer a repeated message id from its cache, so only a new task proves an execution then.
        """
        execution = reply.task or ("" if self.is_unique else str(reply.number))
        if not execution or execution in self.done or len(self.done) > MAX_ATTEMPTS:
            return None
        self.done.append(execution)
        if len(self.done) < 2 or not self.unconfirmed:
            return None
        finding = next((one for one in self.unconfirmed if one.number == reply.answers), self.unconfirmed[0])
        self.unconfirmed.remove(finding)
        return replace(finding, is_certain=True)

    def forget_attempt(self, number: int) -> list[RepeatedExecution]:
        """Undo each arrival of the request `number`, which the server has redirected. Return their findings."""
        if number == self.latest:
            self.session = self.earlier_session
        findings = [one for one in self.unconfirmed if one.number == number]
        self.unconfirmed = [one for one in self.unconfirmed if one.number != number]
        return findings

    def withdraw(self, task: str) -> None:
        """Stop counting `task` as an execution, because it has failed with a timeout."""
        self.done = [execution for execution in self.done if execution != task]

    def _reason(self, request: Message) -> str:
        if request.number == self.latest:
            return "as a duplicate"
        if request.is_unique:
            return "with the same message id"
        if request.work:
            return "with a new message id, which hides the duplicate from it"
        return "in a retry with the same arguments" + (" in another session" if request.session != self.session else "")
