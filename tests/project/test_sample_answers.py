"""The manual's samples of `W` and `w` are the answers of real runs.

test_docs.py compares the explanations that `hunt` prints. tests/app/ui/screens/live/why/ compares the dialog in
node.md.
"""

import re

import pytest

from engine.base.duration import SECOND
from scenarios.launch import launch_sides
from scenarios.registry import find
from tests.support.app import press, screen_text
from tests.support.histories import history_of_line, texts
from tests.support.paths import ROOT
from tests.support.why_dialogs import answer, demo_at, select_sentence

pytestmark = pytest.mark.integration

SHOP = '''
from swarmscope import Agent, Role, Scenario


class Shop(Agent):
    def on_start(self):
        self.ctx.set_timer("order", 1_000)

    def on_timer(self, name):
        self.ctx.note(Placed(7))
        for worker in self.ctx.peers("worker"):
            self.ctx.send(worker, Ship(7))


class Worker(Agent):
    def on_ship(self, sender, ship):
        self.ctx.note(Packed(ship.order))


class Shipping(Scenario):
    """A shop sends one order to three workers."""

    name = "shipping"
    title = "Shipping"
    roles = (Role("shop", Shop, 1), Role("w{}", Worker, 3))
'''


def section(page, heading):
    """Return the text of the manual's `page` between `heading` and the next heading of that level."""
    text = (ROOT / "docs" / page).read_text(encoding="utf-8")
    return text.split(f"\n## {heading}\n")[1].partition("\n## ")[0]


async def test_the_history_of_a_pbft_request_has_exactly_the_steps_of_its_sample():
    text = section("scenarios/pbft.md", "Follow one request")
    script, seconds, seed, sentence, sample = re.search(
        r'enter `(.+?)`.*go to `(\d+)s`.*--seed (\d+).*select "(.+?)".*```text\n(.*?)```', text, re.DOTALL
    ).groups()
    async with demo_at("pbft", int(seed), script, int(seconds), (140, 50)) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: sentence in line.text)
        await press(pilot, "w")
        shown = re.sub("[─▸╰╯]", " ", await answer(pilot))
    assert shown[shown.index("History of") :].split() == sample.split()


@pytest.mark.parametrize("position", range(3))
@pytest.mark.uses()
async def test_the_samples_of_reasons_are_whole_answers(position):
    pattern = r"In `(\w+)` with `(.+?)`, at `(\d+)s`.*?```text\n(Why: (.+?)\n.*?)```"
    samples = re.findall(pattern, section("reference/explanations.md", "Reasons"), re.DOTALL)
    name, script, seconds, sample, title = samples[position]
    async with demo_at(name, 1, script, int(seconds)) as (screen, pilot):
        if (agent := screen.sim.ids.get(title.split()[0])) is not None:
            screen.selection.select_agent(agent)
            await press(pilot, "2", "w")
        elif title in screen.renderer.headline.texts:
            await press(pilot, "W")
        else:
            await select_sentence(screen, pilot, lambda line: title in line.text)
            await press(pilot, "w")
        assert re.sub("[─╭╮╰╯]", " ", await answer(pilot)).split() == sample.split()


@pytest.mark.parametrize(("seconds", "pattern"), [(4.6, r"```text\n(.*?)```"), (10, r"\n    (✕ .*?)\n")])
async def test_the_interface_page_quotes_the_real_metrics_and_verdict(seconds, pattern):
    [sample] = re.findall(pattern, section("interface.md", "What a fault did"), re.DOTALL)
    async with demo_at("pbft", 1, "at 3s crash r0", seconds) as (_, pilot):
        text = screen_text(pilot.app)
        assert [line for line in sample.splitlines() if line not in text] == [] != sample.split()


async def test_the_interface_page_quotes_the_real_answer():
    [sample] = re.findall(r"```text\n(.*?)```", section("interface.md", "Causal traces"), re.DOTALL)
    async with demo_at("pbft", 1, "at 3s crash r0", 10) as (_, pilot):
        await press(pilot, "W")
        text = await answer(pilot)
        assert [line for line in sample.splitlines() if line not in text] == [] != sample.split()


async def test_the_sentence_that_the_interface_page_asks_about_opens_a_history():
    [sentence] = re.findall(r'names a request, as in "(.+?)"', section("interface.md", "Causal traces"))
    async with demo_at("pbft", 1, "at 3s crash r0", 10) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: sentence in line.text)
        await press(pilot, "w")
        assert "History of request" in await answer(pilot)


def test_the_displays_of_an_order_give_the_quoted_steps(tmp_path):
    text = section("writing-views.md", "Follow a piece of work")
    classes, item, count, packed = re.search(
        r"```python\n(.*?)```.*?The history of `(.+?)`.*?such as `(.+?)`, and `(.+?)`", text, re.DOTALL
    ).groups()
    file = tmp_path / "shipping.py"
    file.write_text(classes + SHOP, encoding="utf-8")
    sim = launch_sides(find(str(file)), {}, 1, record=True)[1]
    sim.apply("partition w3 | *")
    sim.run(until=SECOND)
    history = history_of_line(sim, "places order")
    assert history.item == item
    assert texts(history)[-3:] == ["shop places order 7.", f"{count}.", packed]
