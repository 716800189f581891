"""`dispatch_timer` calls the method that is named after a timer."""

import pytest

from engine.base.errors import ScenarioError
from engine.declarations.agent import Agent, dispatch_timer


class Tenant(Agent):
    on_timer = dispatch_timer

    def __init__(self):
        self.calls = []

    def renew(self):
        self.calls.append("renew")

    def send_again(self, number):
        self.calls.append(number)


def test_a_timer_calls_its_method_with_its_arguments():
    tenant = Tenant()
    tenant.on_timer("renew")
    tenant.on_timer(("send again", 3))
    assert tenant.calls == ["renew", 3]


def test_a_timer_without_a_method_names_the_method_to_add():
    with pytest.raises(ScenarioError, match=r"Tenant has no method send_agian\(\) for the timer 'send agian'"):
        Tenant().on_timer("send agian")
