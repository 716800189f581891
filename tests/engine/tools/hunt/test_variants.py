"""`unsafe` can exempt a role from a fault on agents."""

import pytest

import swarmscope
from engine.base.errors import ScenarioError
from tests.engine.tools.hunt.support import ForgetfulBank


def bank(*entries):
    return type("Bank", (ForgetfulBank,), {"unsafe": ("leave", "join", *entries)})


@pytest.mark.integration
@pytest.mark.parametrize("options", [{"budget": 300}, {"exhaustive": 2}])
def test_an_exempt_role_never_crashes(options):
    options = {**options, "faults": ["crash"], "invariant": "counted-once", "jobs": 1}
    assert swarmscope.hunt(bank("freeze role:forgetful-server"), **options)
    assert not swarmscope.hunt(bank("crash role:forgetful-server"), **options)


@pytest.mark.parametrize(
    ("entry", "message"),
    [("crash role:sever", "unknown role 'sever'"), ("loss role:forgetful-server", "combine a role only with crash")],
)
def test_an_invalid_exemption_is_refused(entry, message):
    with pytest.raises(ScenarioError, match=message):
        swarmscope.hunt(bank(entry), budget=1, jobs=1)
