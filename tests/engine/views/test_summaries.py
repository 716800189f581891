"""Labels and summaries of messages, the inspector's declared fields, and the effects of a delivery."""

import json

import pytest

from app.entry.commandline.cli import main
from engine.base.errors import ScenarioError
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field, MessageDisplay, NoteDisplay
from engine.declarations.envelope import Envelope
from engine.declarations.labels import is_named
from engine.declarations.message_words import short_words_of, words_of
from engine.declarations.messages import Message
from engine.declarations.notes import Note
from engine.runtime.events import MESSAGE
from engine.runtime.execution.message_edits import edit_message
from engine.runtime.trace.timer_labels import format_timer
from engine.runtime.trace.value_text import ValueFormatter
from engine.views.display_check import agent_class_problems, message_class_problems, run_problems
from engine.views.messages.effects import effects_of
from engine.views.state import state_of
from engine.views.summaries import Summary
from scenarios.launch import launch
from widgets.kit.text import fitting_fields

FORMATTER = ValueFormatter(("s1", "s2", "s3"))


class Plain(Message):
    round: int
    text: str


class Replicate(Message):
    leader: int
    prev: int
    batch: tuple[str, ...] = ()
    sent: int = 0

    display = MessageDisplay(
        "AppendEntries",
        Field("prevLogIndex", "the index before the new entries", "prev"),
        Field("entries", "the entries to store", "batch", count=True, optional=True),
        Field("leaderId", "the sender", "leader", "agent"),
        Field("sentAt", "when it was sent", "sent", "time", summary=False),
        rule="Append the entries.",
    )


class Resend(Replicate):
    pass


@pytest.mark.parametrize(
    ("message", "text"),
    [
        (Plain(3, "yes"), "Plain round=3 text=yes"),
        (Plain(3, "two words"), 'Plain round=3 text="two words"'),
        (Plain(3, "a\x1b[2Jb"), "Plain round=3 text=a [2Jb"),
        (Replicate(1, 4, ("x", "y")), "AppendEntries prevLogIndex=4 entries=2 leaderId=s2"),
        (Replicate(1, 4), "AppendEntries prevLogIndex=4 leaderId=s2"),
        (Resend(1, 4), "Resend prevLogIndex=4 leaderId=s2"),
        (Envelope("request", Plain(3, "yes"), correlation=9), "Plain round=3 text=yes requestId=9"),
    ],
)
def test_a_summary_has_the_label_and_the_named_fields_in_their_declared_order(message, text):
    assert Summary(message, FORMATTER).text == text


def test_a_format_that_fails_on_a_corrupted_value_shows_the_value():
    assert FORMATTER.text("junk", lambda value, _: f"{value:.1%}") == "junk"


@pytest.mark.parametrize(("width", "text"), [(17, " term=2 entries=1"), (16, " term=2"), (7, " term=2"), (6, "")])
def test_a_narrow_pane_drops_whole_fields_from_the_end(width, text):
    assert fitting_fields(["term=2", "entries=1"], width) == text


def test_a_kind_is_named_by_its_name_or_its_label():
    assert [is_named(Replicate, name) for name in ("replicate", "AppendEntries", "append-entries", "append")] == [
        True,
        True,
        True,
        False,
    ]


@pytest.mark.parametrize("name", ["prev", "prevLogIndex"])
def test_edit_accepts_the_name_or_the_label_of_a_field(name):
    assert edit_message(Replicate(1, 4), {name: 7}) == Replicate(1, 7)


def test_a_mutation_has_the_same_effect_with_labels_as_with_names():
    def events_with(script):
        sim = launch("pbft", {}, 7, script)
        sim.run(events=150)
        return [event[MESSAGE] for event in sim.trace.ring if isinstance(event[MESSAGE], Message)]

    by_name = events_with("byzantine r0 more:pre-prepare.seq")
    assert events_with("byzantine r0 more:PRE-PREPARE.seq") == by_name != events_with("")


def test_protocols_adds_the_label_and_keeps_the_released_kind(capsys):
    assert main(["protocols", "raft", "--json"]) == 0
    output = json.loads(capsys.readouterr().out)
    messages = (output["protocols"] if isinstance(output, dict) else output)[0]["messages"]
    assert {message["kind"]: message["label"] for message in messages}["heard"] == "HeartbeatReply"


def test_a_timer_shows_its_label_with_its_arguments():
    class Prober(Agent):
        display = AgentDisplay(timers={"ack": "ack timeout for {agent}"})

    formatter = ValueFormatter(("s1", "s2"), agent_class=Prober)
    assert [format_timer(formatter, name) for name in (("ack", 1), "tick")] == ["ack timeout for s2", "tick"]


def test_an_underscore_or_nothing_stands_for_a_part_without_a_format():
    class Keeper(Agent):
        display = AgentDisplay(formats={"_: time, _": "current", ": time, ": "former"})

    assert list(agent_class_problems(Keeper)) == []
    texts = {ValueFormatter(()).text({1000: (2_000_000, 3000)}, format) for format in Keeper.display.formats}
    assert texts == {"1,000: 2 s 3,000"}


def test_mistakes_in_declarations_are_described():
    class Twin(Message):
        display = MessageDisplay("AppendEntries", Field("size", ""), Field("at", "when", format="clock"))

    class Confused(Agent):
        display = MessageDisplay("Confused")

    problems = " ".join([*message_class_problems([Twin, Replicate]), *agent_class_problems(Confused)])
    for words in ("'size' of Twin has no meaning", "unknown format 'clock'", "also names Replicate", "an AgentDisplay"):
        assert words in problems


def test_mistakes_in_a_short_label_and_in_the_declaration_of_a_note_are_described():
    class Terse(Message):
        display = MessageDisplay("Ack", short_label="Acked")

    class Served(Note):
        waited: int
        display = NoteDisplay(Field("latency", "the wait", "wait", "duration"), hidden=["nonce"])

    sim = launch("raft", {}, 7)
    sim.step()
    sim.note(0, Served(5))
    problems = " ".join([*message_class_problems([Terse]), *run_problems(sim)])
    for words in ("short label of Terse is not shorter", "reads 'wait', which does not exist", "hides 'nonce'"):
        assert words in problems


def test_a_list_of_one_number_does_not_read_as_a_count():
    class Submitted(Message):
        tasks: tuple[int, ...]

    assert Summary(Submitted((64,)), FORMATTER).text == "Submitted tasks=[64]"


def test_the_state_of_a_raft_server_starts_with_the_names_of_the_paper():
    sim = launch("raft", {}, 7)
    sim.run(until=1.0)
    names = [item.name for item in state_of(sim, sim.agent(0))]
    assert names[:6] == ["state", "currentTerm", "votedFor", "log", "commitIndex", "lastApplied"]
    assert not {"term", "voted_for", "commit_index"} & set(names)


def test_the_effects_of_a_vote_request_are_the_new_term_the_vote_the_timer_and_the_reply():
    def simulation_at(index):
        sim = launch("raft", {"prevote": False}, 7)
        sim.run(events=index)
        return sim

    sim = simulation_at(40)
    request = next(
        event for event in sim.trace.events() if event.is_message and event.summary.startswith("request-vote")
    )
    effects = effects_of(request.index, request.agent_id, simulation_at)
    changes = {change.path: (change.before, change.after) for change in effects.changes}
    assert (changes["currentTerm"], changes["votedFor"]) == (("0", "1"), ("none", request.peer))
    assert any(timer.startswith("election timer check: restarted") for timer in effects.timers)
    assert effects.sent == (f"to {request.peer}: RequestVoteReply term=1 voteGranted=yes",)


@pytest.mark.parametrize(
    ("declared", "tasks", "words"),
    [
        ({}, (), ("", "number=4", "outcome=commit", "tasks=0")),
        ({"about": "T{number}"}, (), ("for T4", "outcome=commit", "tasks=0")),
        ({"about": "T{number}", "detail": ""}, (), ("for T4",)),
        ({"about": "T{number}", "subject": "to {outcome}"}, (), ("to commit",)),
        ({"about": "T{number}", "detail": lambda one: f"of {len(one.tasks)} tasks"}, (), ("", "of 0 tasks")),
        ({"about": "task {tasks}", "detail": ""}, ("t-07",), ("for t-07",)),
        ({"about": "task {tasks}", "detail": ""}, ("7",), ("for task 7",)),
        ({"about": "task {tasks}"}, ("7", "8"), ("", "number=4", "outcome=commit", "tasks=2")),
        ({"about": "T{number} of {who}"}, (), ("", "number=4", "outcome=commit", "tasks=0")),
        ({"about": "T{missing}"}, (), ("", "number=4", "outcome=commit", "tasks=0")),
    ],
)
def test_the_list_of_messages_gives_the_item_and_then_the_other_fields(declared, tasks, words):
    class Decision(Message):
        number: int
        outcome: str
        tasks: tuple[str, ...]
        fields = Field("number", "its id"), Field("outcome", "the decision"), Field("tasks", "its work", count=True)
        display = MessageDisplay("DECISION", *fields, **declared)

    summary = Summary(Decision(4, "commit", tasks), FORMATTER)
    assert (summary.item, *summary.details) == words


def test_a_plain_name_leaves_the_label_and_is_not_inherited():
    class Call(Message):
        display = MessageDisplay("cfp", name=("call for proposals", "call"))

    class Recall(Call):
        pass

    assert (words_of(Call()), short_words_of(Call())) == ("call for proposals", "call")
    assert Summary(Call(), FORMATTER).text == "cfp" and words_of(Recall()) == "Recall"


@pytest.mark.parametrize("wrong", [{"name": ("one",)}, {"name": None}, {"subject": 4}, {"detail": ("a", "b")}])
def test_wrong_words_of_a_message_are_refused(wrong):
    with pytest.raises(ScenarioError, match=f"the display of 'cfp' has {next(iter(wrong))}="):
        MessageDisplay("cfp", **wrong)
