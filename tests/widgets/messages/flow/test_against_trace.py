"""The mark on each arrow agrees with the trace, in all demos under stacked faults and repairs."""

import re
from collections import Counter
from contextlib import suppress
from random import Random

import pytest

from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.declarations.labels import label_of
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Kind
from engine.views.framing import Framer
from scenarios.registry import names
from tests.support.demos import partition_command, recorded_demo, watch
from tests.support.traffic import PANE_SIZES, arrow_rows, below_arrows, diagram_lines
from widgets.kit.text import cells
from widgets.messages.flow.rows import choose_sections

LOSSES = (Kind.LOST, Kind.CUT, Kind.DROPPED)
ARRIVALS = (Kind.DELIVER, Kind.ENVELOPE)
CAUSE = "down|cut off|partition|hears? |loss|latency|faults|discarded|Byzantine"
RECENT_S = 4  # real seconds for which a loss is shown


def agents_in(sim, text):
    """Return the ids in a list such as `c-01…c-03, c-05`."""
    ranges = [part.split("…") for part in text.split(", ")]
    return {agent for ends in ranges for agent in range(sim.ids[ends[0]], sim.ids[ends[-1]] + 1)}


class Moment:
    """The messages of a run, read from its trace and its calendar."""

    def __init__(self, sim, view, changed_at):
        self.sim, self.view, self.changed_at = sim, view, changed_at
        self.second = round(sim.scenario.default_speed * SECOND)
        self.ended = [one for one in sim.trace.ring if one[KIND] <= Kind.DROPPED and one[TIME] >= view.retained_from]
        self.moving = [one for one in sim.calendar if one[KIND] in IN_FLIGHT]

    def on_arrow(self, arrow, events):
        roles = self.view.roles
        return [
            one
            for one in events
            if max(one[SOURCE], one[TARGET]) < len(roles)
            and roles[one[SOURCE]] in arrow.senders.roles
            and roles[one[TARGET]] in arrow.receivers.roles
            and label_of(one[MESSAGE]) in arrow.labels
        ]

    def recent(self, events, seconds=RECENT_S):
        return [one for one in events if one[TIME] > self.sim.now - seconds * self.second]

    def new_losses(self, events):
        """Return the recent losses since the last command, whose faults are certainly active."""
        lost = [one for one in self.recent(events) if one[KIND] in LOSSES and one[SENT] > self.changed_at]
        return [one for one in lost if one[TARGET] not in self.sim.lifecycle.left]


def check_mark(moment, arrow, row):
    """Check one arrow, and return the kind of its mark."""
    sim = moment.sim
    ended, moving = moment.on_arrow(arrow, moment.ended), moment.on_arrow(arrow, moment.moving)
    is_all_lost = bool(ended) and ended[-1][KIND] in LOSSES  # such a loss stays for as long as the table's window
    lost = [one for one in moment.recent(ended, 10 if is_all_lost else RECENT_S) if one[KIND] in LOSSES]
    assert not row.dots or moving or ended[-1][TIME] == sim.now
    assert row.dots or not [one for one in moving if one[KIND] in ARRIVALS] or len(moment.moving) > 400
    mark = re.sub(r", (some|takes) .*", "", row.mark)
    if match := re.search(r"(^|, )(altered|forged)( by (.+))?$", mark):
        assert not match[4] or all(sim.agents[agent].mode != "honest" for agent in agents_in(sim, match[4]))
        mark = mark[: match.start()]
    if mark == "stopped":
        stopped = {one for one in sim.present() if not sim.lifecycle.is_up(one)}
        assert not [one for one in moving if one[KIND] in ARRIVALS]
        assert not moment.recent(ended, 1.99) or ended[-1][SOURCE] in stopped
        return "stopped"
    if mark == "idle":
        assert not moment.recent(ended) and not [one for one in moving if one[KIND] in ARRIVALS]
        return "idle"
    mark = re.sub(r"^(\d)/(\d)", r"\1 of \2", mark)
    mark = re.sub("^(lost on the way to|did not reach)", "lost to", mark)
    assert "lost" in mark or not moment.new_losses(ended)
    if match := re.fullmatch("lost (to and from|to|from) (.+)", mark):
        agents, ends = agents_in(sim, match[2]), {"to": [TARGET], "from": [SOURCE]}.get(match[1], [SOURCE, TARGET])
        assert agents <= {one[end] for one in lost for end in ends}
        assert all(any(one[end] in agents for end in ends) for one in moment.new_losses(ended))
        since = min([one[SENT] for one in moment.new_losses(ended)], default=sim.now)
        assert not [one for one in ended if one[KIND] in ARRIVALS and one[SENT] > since and one[ends[0]] in agents]
        return "named loss"
    if match := re.fullmatch(r"(all|\d+%|\d+|\d+ of \d+) lost", mark):
        assert lost
        counted = [one for one in moment.recent(ended, 10) if one[SENT] >= moment.changed_at]
        count = sum(one[KIND] in LOSSES and one[TARGET] not in sim.lifecycle.left for one in counted)
        if count and moment.view.retained_from <= moment.changed_at:
            percent = "all" if count == len(counted) else f"{min(99, round(100 * count / len(counted)))}%"
            assert match[1] == (
                percent if len(counted) > 4 else f"{count} of {len(counted)}".removeprefix(f"{len(counted)} of ")
            )
        return "share"
    if match := re.fullmatch(r"takes ([\d.]+)(m?s)", mark):
        taken = float(match[1]) * (1_000 if match[2] == "ms" else SECOND)
        assert any(one[TIME] - one[SENT] == pytest.approx(taken, rel=0.06) for one in (*moment.recent(ended), *moving))
        return "delay"
    if match := re.fullmatch("none from (.+)", mark):
        assert not any(sim.lifecycle.is_up(agent) for agent in agents_in(sim, match[1]))
        return "absence"
    assert mark in ("", "lost")
    return "none"


def leads_or_campaigns(agent):
    return agent.raft_state != "follower" if hasattr(agent, "raft_state") else agent.is_leader


def check_moment(moment, size):
    sim, view = moment.sim, moment.view
    lines = diagram_lines(view, size)
    rows, seen = arrow_rows(lines), Counter()
    assert rows and len(lines) <= size[1] and max(map(cells, lines)) <= size[0]
    places = [place for section in choose_sections(view.arrows, size[1]) for place in section]
    drawn = []
    are_leftward = [line.startswith("│◀") for line in lines if line.startswith(("├ ", "│◀"))]
    for row, place, is_leftward in zip(rows, places, are_leftward, strict=True):
        label = row.label.partition(" from ")[0].removesuffix("…")
        alike = [place, *[one for one in view.arrows if (one.left, one.right) == (place.left, place.right)]]
        alike = [one for one in alike if one is place or one not in places]  # a hidden arrow can borrow the row
        alike = [one for one in alike if one.is_leftward == is_leftward]
        alike = [one for one in alike if label == one.short_words[: len(label)] or label == one.words]
        active = [one for one in alike if moment.on_arrow(one, [*moment.recent(moment.ended), *moment.moving])]
        arrow = (active or alike)[0]  # two arrows can have the same short word, such as "reply"
        drawn.append(arrow)
        try:
            seen[check_mark(moment, arrow, row)] += 1
        except AssertionError as error:
            raise AssertionError(f"{row} at {sim.now}\n" + "\n".join(lines)) from error
        named = {sim.ids[word] for word in row.senders.replace(",", "").split() if word in sim.ids}
        if arrow.senders.is_title:
            assert all(sim.lifecycle.is_alive(agent) and leads_or_campaigns(sim.agents[agent]) for agent in named), (
                lines
            )
        else:
            senders = {one[SOURCE] for one in moment.on_arrow(arrow, moment.moving)}
            assert not named or set(filter(sim.lifecycle.is_up, senders)) <= named, lines
    text = " ".join(below_arrows(lines)[:2])
    shown_words = {arrow.words for arrow, row in zip(drawn, rows, strict=True) if "lost" in row.mark}
    shown_labels = {label for arrow in view.arrows if arrow.words in shown_words for label in arrow.labels}
    on_rows = [one for arrow in drawn for one in moment.on_arrow(arrow, moment.new_losses(moment.ended))]
    if [
        one
        for one in moment.new_losses(moment.ended)
        if one not in on_rows and label_of(one[MESSAGE]) not in shown_labels
    ]:
        assert re.search(CAUSE, text), lines
        seen["hidden"] += 1
    if any(not re.fullmatch("|idle|(altered|forged)( by .+)?", row.mark) for row in rows):
        assert re.search(CAUSE, text), lines
    return seen


def faults_and_repairs(sim, random):
    agent = sim.name_of(random.choice(sim.present()))
    latency = f"latency {random.uniform(0.3, 1.5) * sim.scenario.default_speed:.3f}s"
    pairs = [
        (f"crash {agent}", f"restart {agent}"),
        (partition_command(sim), "heal"),
        (f"loss {random.choice((10, 30, 100))}%", "loss 0%"),
        (latency, "latency default"),
    ]
    first, second, third, fourth = random.sample(pairs, 4)
    return [first[0], second[0], first[1], second[1], third[0], third[1], fourth[0]]


def check_demo(name, seed):
    random, seen = Random(f"{name} {seed}"), Counter()
    sim = random.choice(recorded_demo(name, seed))
    framer, changed_at = Framer(sim), 0
    watch(sim, 4.003)
    for command in faults_and_repairs(sim, random):
        with suppress(CommandError):
            changes = sim.fault_log.spans.changes
            sim.apply(command)
            changed_at = changed_at if sim.fault_log.spans.changes == changes else sim.now
        for seconds in (random.uniform(0.2, 1.5), random.uniform(2, 4)):
            watch(sim, seconds)
            view = framer.network()
            moment = Moment(sim, view, max(changed_at, view.faults.changed_at))
            if not any(one[TIME] == sim.now for one in moment.ended[-1:]):  # a step has a row less
                for size in PANE_SIZES.values():
                    seen += check_moment(moment, size)
    return seen


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_every_arrow_agrees_with_the_trace(name):
    seen = check_demo(name, 1)
    assert seen["share"] + seen["named loss"] + seen["delay"] + seen["stopped"]


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_every_arrow_agrees_with_the_trace_with_other_seeds(name):
    assert sum([check_demo(name, seed) for seed in range(2, 8)], Counter()).total()
