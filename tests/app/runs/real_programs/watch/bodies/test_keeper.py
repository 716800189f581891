"""Long bodies are kept whole and redacted, up to the limits."""

import base64
import json
import subprocess

import pytest

from app.base.config.watch_limits import HistoryBudget
from app.entry.commandline.cli import main
from app.runs.real_programs.watch.bodies.keeper import BodyKeeper
from app.runs.recordings.reader import read
from app.runs.recordings.replay import start_replay
from engine.base.duration import NEVER
from tests.support.watching import SWARMSCOPE, Conversation, calls_in, tool_call
from widgets.call.copying import copied_text


@pytest.mark.integration
async def test_long_bodies_are_recorded_whole_without_credentials_and_a_cut_is_marked(tmp_path):
    file = tmp_path / "run.swarm"
    rows = [{"name": f"item {number}", "text": "word " * 20} for number in range(500)]
    long = json.dumps({"rows": rows, "credentials": {"key": "hunter2-late"}, "last": "end hunter2-early"})
    async with Conversation(record=str(file)) as talk:
        talk.call(1, long, password="hunter2-early")
        talk.call(2, "word " * 30_000)
    assert len(long) > 64_000 and "hunter2" not in file.read_text()
    assert main(["replay", "--verify", str(file)]) == 0
    history = start_replay(read(str(file)))
    history.advance(NEVER, 1000)
    whole, cut = [calls_in(history.sim).open(row.key).row for row in history.sim.calls.rows]
    text = json.loads(whole.messages[-1].body)["result"]["content"][0]["text"]
    assert json.loads(text)["rows"] == rows and "end [redacted]" in text and not whole.messages[-1].is_cut
    assert "The body of 150.1 kB is cut" in copied_text(cut) and len(cut.messages[-1].body) > 120_000


async def test_binary_content_is_shown_as_its_type_and_size():
    data = base64.b64encode(bytes(30_000)).decode()
    content = [{"type": "image", "mimeType": "image/png", "data": data}, {"url": f"data:audio/wav;base64,{data}"}]
    async with Conversation() as talk:
        talk.say("client", tool_call(1))
        talk.say("server", {"id": 1, "result": {"content": content}})
    reply = talk.opened(0).messages[-1]
    assert "(image/png, 30.0 kB)" in reply.body and "(audio/wav, 30.0 kB)" in reply.body and not reply.is_cut


async def test_near_the_size_limit_the_oldest_bodies_are_dropped_and_rows_and_faults_continue():
    talk = Conversation("fault drop replies skip=19", budget=HistoryBudget(chars=30_000))
    talk.gateway.bodies = BodyKeeper(talk.gateway.observer.redactor, talk.gateway.notify, capacity=5_000)
    async with talk:
        for number in range(20):  # 40 kB in all
            talk.call(number, f"result {number} " + "word " * 200, text="word " * 200)
    assert len(talk.sim.calls) == 20 and talk.opened(19).fault == "reply dropped"
    assert talk.opened(10).result.startswith("result 10") and "has been dropped" in copied_text(talk.opened(10))
    assert "result 19" in talk.opened(19).messages[1].body
    assert any("the oldest are dropped" in command for command in talk.sim.commands) and not talk.sim.warnings


@pytest.mark.integration
def test_an_option_raises_the_limit(tmp_path):
    file = tmp_path / "run.swarm"
    request = json.dumps(tool_call(1, text="word " * 30_000 + "end")).encode() + b"\n"
    options = ["--socket", "s", "--record", str(file), "--body-limit", "200kB"]
    subprocess.run([*SWARMSCOPE, "watch", "mcp", *options, "--", "cat"], input=request, cwd=tmp_path, check=True)
    assert "word end" in read(str(file)).attachments["1"].text
