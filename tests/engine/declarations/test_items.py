"""The templates in `about` name the items of messages and notes."""

from engine.declarations.display import Field, MessageDisplay, NoteDisplay
from engine.declarations.envelope import Envelope
from engine.declarations.items import NO_NAMES, ItemNames, item_names
from engine.declarations.messages import Message
from engine.declarations.notes import AgentId, Note
from engine.views.display_check import run_problems
from tests.support.engine import puppet_run

NAMES = ["ann", "bob"]


class Order(Message):
    buyer: int
    number: int

    display = MessageDisplay("order", Field("buyer", "who buys", format="agent"), about="order {number} of {buyer}")


class UrgentOrder(Order):
    display = MessageDisplay("urgent", *Order.display.fields)


class Parcel(Message):
    label: bytes
    orders: tuple[Order, ...]

    display = MessageDisplay("parcel", about=("order {orders.number} of {orders.buyer}", "parcel {label:.4}"))


class Lent(Note):
    to: AgentId
    title: str

    display = NoteDisplay(about="{title} from {who} to {to}")


def names_in(payload):
    return item_names(payload, "cat", NAMES.__getitem__)


def test_an_agent_in_a_template_is_shown_by_name():
    assert names_in(Order(1, 7)) == ItemNames(("order 7 of bob",))
    assert names_in(Lent(0, "a book")).items == ("a book from cat to ann",)


def test_a_subclass_and_an_envelope_keep_the_name():
    assert names_in(UrgentOrder(1, 7)) == names_in(Envelope("request", Order(1, 7))) == names_in(Order(1, 7))


def test_a_tuple_gives_a_name_for_each_element_and_later_templates_are_aliases():
    names = names_in(Parcel(b"\xab\xcd\xef", (Order(0, 1), Order(1, 2))))
    assert names == ItemNames(("order 1 of ann", "order 2 of bob"), ("parcel abcd",))


def test_braces_in_a_value_stay_text():
    assert names_in(Lent(0, "{who} {0}")).items == ("{who} {0} from cat to ann",)


def test_a_malformed_message_has_no_name():
    assert names_in(Parcel(b"", ("not an order",))) == names_in("text") == NO_NAMES


class Mistyped(Note):
    title: str

    display = NoteDisplay(about="book {titel}", history="Shelved by {whom}.")


def test_check_reports_a_template_with_an_unknown_field():
    sim = puppet_run()
    sim.run(events=3)
    sim.note(0, Mistyped("a book"))
    assert [problem.partition(" in the display")[0] for problem in run_problems(sim)] == [
        "the template 'book {titel}'",
        "the template 'Shelved by {whom}.'",
    ]
