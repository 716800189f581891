"""`swarmscope bench`: the measurements in its JSON and text output."""

import json

import pytest

from app.entry.commandline.cli import main

pytestmark = pytest.mark.integration


def test_json_has_the_speed_memory_and_calls_of_each_handler(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    assert main(["bench", relay, "-p", "laps=20", "--json"]) == 0
    result = json.loads(capsys.readouterr().out)
    main(["run", relay, "-p", "laps=20", "--json"])
    run = json.loads(capsys.readouterr().out)
    assert (result["events"], result["agents"], result["params"]) == (run["events"], 4, {"laps": "20"})
    assert result["events_per_second"] == round(result["events"] / result["cpu"])
    calls = {handler["name"]: handler["calls"] for handler in result["handlers"]}
    assert (calls["Runner.on_start"], calls["Runner.on_message"]) == (4, run["metrics"]["handed"])
    assert calls["Relay.within"] == result["events"]  # an invariant that is checked after each event
    assert sum(result["parts"].values()) == pytest.approx(1.0)
    assert result["peak_memory"] > result["checkpoint"] > 100


def test_the_text_output_lists_the_handlers(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    assert main(["bench", relay]) == 0
    out = capsys.readouterr().out
    assert "events per second" in out
    assert "Runner.on_message" in out
