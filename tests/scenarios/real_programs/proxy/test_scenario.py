"""Faults apply to the chosen messages, and problems with calls become findings."""

import pytest

from engine.base.commands.vocabulary import Duration, ScenarioCommand
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.views.messages.traffic import latest_messages
from scenarios.launch import launch
from scenarios.real_programs.proxy.messages import Message
from scenarios.real_programs.proxy.notes import Forward
from scenarios.real_programs.proxy.scenario import messages_in_transit
from tests.support.watching import anomalies


class Traffic:
    """A run of the relay's scenario, and the (number, is an error) pairs of the messages that it has forwarded."""

    def __init__(self, script=""):
        self.sim = launch("watch-mcp", {}, 0, script)
        self.forwarded = []
        self.count = 0
        self.sim.note_listeners.append(self.on_note)

    def on_note(self, note):
        if isinstance(note.data, Forward):
            self.forwarded.append((note.data.packet.message.number, note.data.packet.failure is not None))

    def give(self, name, *args):
        self.sim.schedule(ScenarioCommand(name, args), at=self.sim.now + 1000)
        self.wait(0.002)

    def wait(self, seconds):
        self.sim.run(self.sim.seconds + seconds)

    def say(self, side, kind, tool="charge", **fields):
        self.count += 1
        self.give(
            "says",
            side,
            Message(number=self.count, kind=kind, name=kind, method="tools/call", tool=tool, **fields).to_json(),
        )
        return self.count

    def call(self, tool="charge", **fields):
        return self.say("client", "request", tool, fingerprint=tool, **fields)

    def reply(self, request):
        return self.say("server", "response", answers=request, is_last=True)


@pytest.mark.parametrize(
    ("options", "lost"),
    [
        ("", [1, 3, 5]),
        ("replies", [2, 4, 6]),
        ("to-client count=2", [2, 4]),
        ("to-server tool=search", [3]),
        ("tool=ch* skip=1", [5]),
        ("method=tools/* count=1", [1]),
        ("method=ping", []),
        ("share=0%", []),
    ],
)
def test_a_fault_applies_to_the_chosen_messages(options, lost):
    traffic = Traffic(f"fault drop {options}")
    for tool in ("charge", "search", "charge"):
        traffic.reply(traffic.call(tool))
    assert sorted(set(range(1, 7)) - {number for number, _ in traffic.forwarded}) == lost
    marked = [one for one in latest_messages(traffic.sim, 10) if one.kind.startswith("dropped ")]
    assert len(marked) == traffic.sim.metrics()["faults"] == len(lost)


def test_a_share_of_the_messages_is_affected_until_the_faults_are_removed():
    traffic = Traffic("fault drop share=25%\nat 0.4s fault off")
    for _ in range(250):
        traffic.say("client", "notification")
    assert 30 < 250 - len(traffic.forwarded) < 70
    assert len(traffic.forwarded) > 50 == len([number for number, _ in traffic.forwarded if number > 200])


def test_a_delayed_message_is_overtaken():
    traffic = Traffic("fault delay 2s count=1")
    traffic.call(), traffic.call("search")
    traffic.wait(1.99)
    assert traffic.forwarded == [(2, False)] and messages_in_transit(traffic.sim) == {1}
    traffic.wait(0.02)
    assert traffic.forwarded[1:] == [(1, False)] and not messages_in_transit(traffic.sim)


def test_a_failed_request_does_not_reach_the_server():
    traffic = Traffic("fault fail count=1")
    traffic.call()
    traffic.reply(traffic.call())
    assert traffic.forwarded == [(1, True), (2, False), (3, False)]
    assert traffic.sim.metrics()["tool_executions"] == 1 and anomalies(traffic.sim) == []


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ("", []),
        ("fault drop replies count=1", ["no-reply", "repeated-execution"]),
        ("fault fail replies count=1", ["repeated-execution"]),
        ("fault duplicate count=1", ["repeated-execution"]),
        ("fault duplicate replies", []),
        ("fault drop count=1", ["no-reply"]),
        ("crash server\nat 5s restart server", ["silent", "no-reply"]),
    ],
)
def test_a_second_call_is_a_repeat_only_if_the_server_got_the_first_and_its_reply_was_lost(script, expected):
    traffic = Traffic(script)
    first = traffic.call()
    if (first, False) in traffic.forwarded:
        traffic.reply(first)
    traffic.wait(11)
    traffic.reply(traffic.call())
    assert anomalies(traffic.sim) == expected


def test_a_message_id_may_not_be_sent_again_even_after_a_reply():
    traffic = Traffic()
    for _ in range(2):
        traffic.reply(traffic.call(is_unique=True))
    assert anomalies(traffic.sim) == ["repeated-execution"]


def test_open_calls_are_reported_once_at_the_end():
    traffic = Traffic()
    traffic.call("overdue"), traffic.call("listen", is_subscription=True)
    traffic.say("server", "event", answers=traffic.call("stream"))
    traffic.wait(60)
    traffic.call("recent")
    traffic.give("ends", "before the end")
    assert anomalies(traffic.sim) == ["no-reply", "stream-ended-early", "no-reply"]


@pytest.mark.parametrize(
    ("script", "silence", "expected"),
    [("", 1, []), ("", 11, ["slow-reply"]), ("fault drop to-client count=12", 1, ["slow-reply"])],
)
def test_progress_that_arrives_restarts_the_timeout(script, silence, expected):
    traffic = Traffic(script)
    call = traffic.call()
    for _ in range(12):
        traffic.wait(1)
        traffic.say("server", "notification", advances=call)
    traffic.wait(silence)
    traffic.reply(call)
    assert anomalies(traffic.sim) == expected


@pytest.mark.parametrize(("silence", "expected"), [(9, []), (11, ["slow-reply"])])
@pytest.mark.parametrize("is_cancelled", [False, True])
def test_a_call_is_not_overdue_while_the_server_waits_for_a_person(is_cancelled, silence, expected):
    traffic = Traffic()
    call = traffic.call()
    question = traffic.say("server", "request", "", within=call, is_untimed=True)
    traffic.wait(60)
    assert anomalies(traffic.sim) == []
    if is_cancelled:
        traffic.say("server", "notification", cancels=question)
    else:
        traffic.say("client", "response", answers=question, is_last=True)
    traffic.wait(silence)
    traffic.reply(call)
    assert anomalies(traffic.sim) == ["no-reply"] * is_cancelled + expected


@pytest.mark.parametrize(
    ("pause", "silence", "expected"), [(39, 9, []), (41, 0, ["stream-ended-early"]), (1, 11, ["slow-reply"])]
)
def test_an_interrupted_stream_can_be_resumed_within_the_retry_time_and_the_timeout(pause, silence, expected):
    traffic = Traffic()
    call = traffic.call()
    traffic.give("interrupts", call, "stream", Duration(30 * SECOND), "before the server closed it")
    traffic.wait(pause)
    traffic.give("resumes", call)
    traffic.wait(silence)
    traffic.reply(call)
    assert anomalies(traffic.sim) == expected


def test_the_first_stray_lines_are_quoted_and_all_are_counted():
    traffic = Traffic()
    for number in range(20):
        traffic.say("server", "unknown", stray=f"Starting {{server}} {number}")
    findings = [finding for finding in traffic.sim.findings() if finding.kind == "anomaly"]
    assert len(findings) == 5 and traffic.sim.metrics()["stray_lines"] == 20
    assert "“Starting {server} 0”" in findings[0].message and "standard error" in findings[0].message


def test_advice_stays_in_the_status_line_until_an_mcp_call_succeeds():
    traffic = Traffic()

    def shown():
        return [text for headline in traffic.sim.scenario.headlines(traffic.sim) for text in headline.texts]

    traffic.give("advice", "The token was refused. Log in again")
    traffic.reply(traffic.call())
    assert "Log in again" in shown()
    traffic.give("says", "server", Message(number=9, kind="response", name="MCP ping: result").to_json())
    assert "Log in again" not in shown()


@pytest.mark.integration(everywhere=True)
def test_long_healthy_traffic_has_no_findings():
    traffic = Traffic()
    for _ in range(300):
        traffic.reply(traffic.call())
    assert not traffic.sim.findings()


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("delay tool=x", "needs a time"),
        ("drop tol=x", "did you mean"),
        ("drop count=0", "1 or more"),
        ("drop share=0.5", "percentage"),
        ("drop replies requests", "given twice"),
        ("off tool=x", "takes no options"),
    ],
)
def test_an_invalid_fault_is_refused(text, message):
    with pytest.raises(CommandError, match=message):
        Traffic().sim.apply(f"fault {text}")


@pytest.mark.parametrize("fault", ["delay 1ms", "fail replies"])
def test_the_proxy_is_not_reported_as_a_follower(fault):
    traffic = Traffic(f"fault {fault} count=2")
    for _ in range(12):
        traffic.reply(traffic.call())
    assert "pattern" not in [finding.kind for finding in traffic.sim.findings()]
