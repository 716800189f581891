"""Each attack succeeds without its defence, and fails with it."""

import pytest

from engine.base.errors import CommandError
from scenarios.launch import launch
from scenarios.security.protocol.params import ATTACKS
from tests.scenarios.security.support import UNDEFENDED, denials, run
from tests.support.invariants import violated


@pytest.mark.parametrize(
    ("attack", "defence", "metric", "invariant"),
    [
        ("eavesdrop", "encryption", "read_by_adversary", "confidential"),
        ("replay", "replay_protection", "replays_accepted", "at-most-once"),
        ("alter", "signatures", "forged_accepted", "authentic"),
        ("impersonate", "signatures", "forged_accepted", "authentic"),
    ],
)
def test_a_defence_is_necessary_and_sufficient(attack, defence, metric, invariant):
    for params in (UNDEFENDED, {defence: False}):
        exposed = run(attack=attack, **params)
        assert exposed.metrics()[metric] > 0
        assert invariant in violated(exposed)
    for params in (UNDEFENDED | {defence: True}, {}):
        defended = run(attack=attack, **params)
        assert defended.metrics()[metric] == 0 < defended.metrics()["attacks"]
        assert defended.metrics()["answered"] == 24
        assert invariant not in violated(defended)


@pytest.mark.parametrize("attack", ATTACKS)
def test_all_defences_together_violate_no_invariant(attack):
    sim = run(attack=attack, loss=0.1, tasks=3)
    assert not violated(sim)
    assert sim.over == "all tasks are answered and audited"


def test_without_an_attack_nothing_is_read_or_denied():
    metrics = run(**UNDEFENDED).metrics()
    assert [metrics[name] for name in ("attacks", "read_by_adversary", "denied", "audit_gaps")] == [0] * 4


def test_encryption_without_certificates_stops_only_a_passive_adversary():
    assert run(attack="eavesdrop", signatures=False).metrics()["read_by_adversary"] == 0
    assert run(attack="alter", signatures=False).metrics()["read_by_adversary"] > 0
    assert denials(run(attack="alter")) == {"bad certificate", "decryption failed"}


def test_a_stolen_key_works_until_it_is_revoked():
    sim = run(attack="stolen-key", tasks=0, until=8)
    forged, answered = sim.metrics()["forged_accepted"], sim.metrics()["answered"]
    sim.run(until=30)
    assert sim.metrics()["forged_accepted"] == forged > 0
    assert sim.metrics()["answered"] > answered + 25
    assert "revoked certificate" in denials(sim)
    assert run(attack="stolen-key", revoke_after=0).metrics()["forged_accepted"] > forged


def test_a_worker_that_misses_the_revocation_keeps_trusting_the_thief():
    sim = run("at 0s partition authority | *", attack="stolen-key", tasks=0, until=8)
    forged = sim.metrics()["forged_accepted"]
    sim.run(until=20)
    assert sim.metrics()["forged_accepted"] > forged
    assert "revocations-spread" in violated(sim)


@pytest.mark.parametrize(("attack", "script"), [("stolen-key", ""), ("none", "at 0s byzantine c-1 escalate")])
def test_access_control_confines_a_nurse_to_reading(attack, script):
    assert "authorized" in violated(run(script, attack=attack, access_control=False))
    sim = run(script, attack=attack)
    assert not violated(sim)
    assert "unmet caveat role = nurse" in denials(sim)


def test_a_stolen_key_does_not_decrypt_the_sessions_of_its_owner():
    sim = run("at 0s attack stolen-key\nat 0s attack eavesdrop", revoke_after=0)
    assert sim.metrics()["read_by_adversary"] == 0 < sim.metrics()["attacks"]


def test_a_task_that_arrives_after_its_expiry_is_denied():
    sim = run("at 0s crash w-1\nat 0s task c-1 read 1\nat 50s restart w-1", rate=0)
    assert denials(sim) == {"expired task"}
    assert sim.metrics()["answered"] == 1


def test_late_commands_take_effect_without_load():
    sim = run("at 100s attack replay\nat 100s task c-2 write 2\nat 110s tamper w-2", rate=0)
    assert [sim.metrics()[name] for name in ("answered", "attacks", "denied", "audit_alarms")] == [1, 1, 1, 1]


def test_a_client_that_joins_gets_its_tasks_answered():
    sim = run("at 1s join 1", tasks=2)
    assert (sim.names[-1], sim.metrics()["answered"]) == ("c-4", 8)


@pytest.mark.parametrize(
    ("params", "command", "error"),
    [
        ({}, "task w-1 read 1", "does not have the role client"),
        ({}, "task c-1 read 9", "choose one from r1 to r8"),
        ({}, "task c-1 read chart", "there is no record 'chart'"),
        ({"mode": "mpc"}, "task p-1 read 1", "needs mode=tasks"),
        ({"mode": "mpc"}, "attack stolen-key", "needs mode=tasks"),
        ({"signatures": False}, "revoke c-1", "needs signatures=yes"),
        ({}, "revoke broker", "name a client"),
        ({}, "tamper broker", "has no audit log"),
        ({}, "tamper w-1", "no audited entry yet"),
        ({}, "tamper w-1 5", "it is empty"),
    ],
)
def test_an_impossible_command_is_explained(params, command, error):
    with pytest.raises(CommandError, match=error):
        launch("security", params, 1).apply(command)


@pytest.mark.parametrize("lost", ["c-1 > broker", "w-1 > broker"])
def test_a_handshake_continues_after_its_third_message_or_the_confirmation_is_lost(lost):
    script = f"at 0s task c-1 read 1\nat 0.16s loss 100% {lost}\nat 1.5s loss 0% {lost}"
    sim = launch("security", {"rate": 0, "latency_model": "constant"}, 1, script)
    worker, client = sim.agents[sim.ids["w-1"]], sim.agents[sim.ids["c-1"]]
    sim.finish(0.1)
    first_session = client.endpoint.outbound[worker.id]
    sim.finish()
    assert sim.metrics()["answered"] == 1
    assert sim.now > 1_500_000
    assert client.endpoint.outbound[worker.id] is first_session


def test_tasks_are_answered_before_they_expire_despite_loss():
    sim = run(loss=0.2, tasks=4, until=60)
    assert sim.metrics()["answered"] == 12
    assert "expired task" not in denials(sim)


@pytest.mark.parametrize("record", ["r3", "3"])
def test_a_task_takes_the_name_or_the_number_of_a_record(record):
    sim = run(f"task c-1 read {record}", rate=0)
    assert [access["what"] for access in sim.result_tables()["accesses"]] == ["read r3"]


@pytest.mark.parametrize("encryption", [True, False])
def test_an_accepted_replay_says_that_real_noise_would_reject_it(encryption):
    sim = run("at 0s task c-2 write 1", rate=0, attack="replay", replay_protection=False, encryption=encryption)
    assert ("real Noise rejects" in sim.invariant_checker.broken["at-most-once"].detail) == encryption


def test_the_authoritys_clock_does_not_delay_the_discovery_of_a_theft():
    sim = run("at 2s skew authority -1h", until=15, attack="stolen-key", revoke_after=5)
    assert any(note.kind == "revoked" for note in sim.trace.notes)
