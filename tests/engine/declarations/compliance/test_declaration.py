"""Protocol declarations, and the protocols that are derived for scenarios without one."""

from collections.abc import Callable

import pytest

from engine.declarations.compliance.derivation import protocol_of
from engine.declarations.compliance.description import describe_protocol
from swarmscope import Change, ProtocolSpec, Reply, ScenarioError, Sends, Simulation
from tests.engine.declarations.compliance.support import Get, PackedGet, Store, TimedValue, Undeclared, Value, Watch


def test_replies_and_new_versions_take_their_routes_from_other_kinds() -> None:
    routes = Store.protocol_spec.routes
    assert list(routes[Get]) == list(routes[PackedGet]) == [("client", "server")]
    assert list(routes[Value]) == list(routes[TimedValue]) == [("server", "client")]


def test_the_description_has_fields_routes_replies_and_versions() -> None:
    described = describe_protocol(Store.protocol_spec)
    kinds = {message["kind"]: message for message in described["messages"]}
    assert (described["name"], described["version"], described["roles"]) == ("Store", 2, ["client", "server"])
    assert kinds["get"]["fields"] == {"number": "int", "keys": "list[str]", "context": "any"}
    assert kinds["timed-value"]["answers"] == ["get", "packed-get"]
    assert (kinds["get"]["since"], kinds["packed-get"]["since"]) == (1, 2)


def test_a_protocol_is_derived_from_the_handlers() -> None:
    protocol = protocol_of(Simulation(Undeclared()))
    assert {kind: list(routes) for kind, routes in protocol.routes.items()} == {
        Get: [("client", "server"), ("server", "server")],
        Value: [("client", "client"), ("server", "client")],
    }


@pytest.mark.parametrize(
    ("declare", "error"),
    [
        (lambda: Sends(Get, Value), "names no role"),
        (lambda: Sends("client", "server"), "needs one or more message classes"),
        (lambda: Sends("client", "server", "get"), "needs one or more message classes"),
        (lambda: Reply(Value, to=Watch, key="number"), "Watch has no such field"),
        (lambda: Change(1, Get, "", compatible=True), "2 or more"),
        (lambda: ProtocolSpec("x", Get), "is not a rule"),
        (lambda: ProtocolSpec("x", Reply(Value, to=Get)), "no role sends Get"),
        (lambda: ProtocolSpec("x", Change(2, Get, "", compatible=True)), "no role sends Get"),
        (lambda: Store.protocol_spec.extended("x", Reply(Value, to=Watch)), "two Reply rules"),
    ],
)
def test_an_invalid_rule_is_refused(declare: Callable[[], object], error: str) -> None:
    with pytest.raises(ScenarioError, match=error):
        declare()


@pytest.mark.parametrize(
    ("members", "error"),
    [
        ({"protocol_spec": ProtocolSpec("x", Sends("clint", "server", Get))}, "the roles are client, server"),
        ({"switchable": ("latncy",)}, "which is not a parameter"),
    ],
)
def test_an_invalid_scenario_is_refused(members: dict[str, object], error: str) -> None:
    with pytest.raises(ScenarioError, match=error):
        Simulation(type("Broken", (Undeclared,), members)())
