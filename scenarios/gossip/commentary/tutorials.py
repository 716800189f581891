"""Tutorials for the gossip scenario."""

from typing import Any

from msgspec.structs import replace

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step
from scenarios.gossip.protocol.params import GossipParams
from scenarios.gossip.protocol.precedence import WINNING_ORIGIN
from scenarios.gossip.protocol.stopping import Counter

NEW_RUMOUR = "rumour a-01 the bridge is closed"
RUMOUR_PARAMS: dict[str, Any] = {"agents": 1000, "protocol": "rumour", "mode": "push", "timing": "rounds"}
QUICK_RULE = Counter(GossipParams(**RUMOUR_PARAMS, k=1))
PATIENT_RULE = Counter(GossipParams(**RUMOUR_PARAMS, k=3))


def _residue_steps(rule: Counter, seen: str, *, early: bool) -> tuple[Step, ...]:
    """Return the steps for rumour mongering. With `early`, an agent loses interest before half are informed."""
    one_stops = Step(
        goal="first agent stops",
        text="Informed agents spread the rumour until they lose interest.",
        when="lost-interest",
        seen="At {time}, {who} lost interest and stopped spreading the rumour.",
    )
    half_know = Step(
        goal="half are informed",
        text="The other informed agents keep spreading it.",
        when="half-know",
        seen=(
            "At {time}, {count} of {of} agents are informed. From here on, most pushes reach a peer that already knows."
        ),
    )
    stops = f"An agent stops {'at' if rule.limit == 1 else 'after'} {rule.describe_peers()} it."
    first, second = (one_stops, half_know) if early else (half_know, one_stops)
    return (
        replace(first, text=f"One of 1,000 agents has a rumour, and pushes it to one peer per round. {stops}"),
        second,
        Step(
            goal="the rumour dies out",
            text="Each agent stops on its own, without knowing whether all agents are informed.",
            when="cold",
            seen=seen,
            ask=Question(
                text="How many agents will never hear it?",
                answers={
                    "none": "residue <= 0%",
                    "a few percent": "residue > 0% and residue < 10%",
                    "one in five or six": "residue >= 10%",
                },
            ),
        ),
        Step(
            goal="measure the cost",
            text="Compare the traffic with the residue, the fraction of agents that never heard.",
            when="updates_per_agent > 0",
            seen=(
                "The rumour was sent {updates_per_agent} times per agent, and the residue is {residue}. A smaller "
                "residue costs more traffic."
            ),
            look="metrics",
        ),
    )


FIRST = Experiment(
    name="first",
    title="Your first five minutes",
    watch=(
        "Watch an update reach every agent, and learn the controls. Step back, crash an agent from the list of "
        "actions, publish a second update, and see the agent catch up after a restart."
    ),
    params={"agents": 40},
    script="at 5s crash a-01\nat 6s rumour a-02 the bridge is closed\nat 12s restart a-01",
    keys="{pause} pauses, {own} lists the actions, and {tour.back} takes one back",
    strict=True,
    steps=(
        Step(
            goal="the update spreads",
            text=(
                "a-01 has an update. About once a second, each agent exchanges updates with a random peer. The curve "
                "counts those that have heard it."
            ),
            when="coverage >= 100%",
            seen=(
                "After {took}, all {agents} agents know the update. Nobody broadcast it: each informed agent passed it "
                "on."
            ),
        ),
        Step(
            goal="step back one event",
            text="Run a few single events, then step back. The status line describes each event.",
            when="press back",
            seen=(
                "You can return to any moment of a run. A command given there starts a new branch, and the timeline "
                "shows both."
            ),
            keys="step back",
            look="messages",
        ),
        Step(
            goal="crash an agent",
            text="a-01 is selected. Open the list of actions, and choose Crash. The list shows each key.",
            when="crash",
            seen=(
                "{who} is down. Its peers get no answer, and pick another next time. Outside a tutorial, you can "
                "undo a fault."
            ),
            command="crash a-01",
            keys="own",
            look="messages",
        ),
        Step(
            goal="publish an update",
            text="a-02 is selected. The key below opens a form that is filled in with a new update. Just confirm it.",
            when="rumour",
            seen="{who} published the update {key}. The curve starts again from one agent.",
            command="rumour a-02 the bridge is closed",
            select="a-02",
            accepts="rumour a-02 *",
        ),
        Step(
            goal="follow the update",
            text="One agent is down, and no agent has a list of those that are up.",
            when="all-know",
            seen="Every running agent heard it, about as fast as before. Any peer could deliver it.",
            ask=Question(
                text="Will the other agents hear it?",
                answers={"yes, all of them": "coverage >= 100%", "only some of them": "coverage < 100%"},
            ),
        ),
        Step(
            goal="restart a-01",
            text="a-01 is selected again. It missed the update. The list of actions starts with its repair: Restart.",
            when="all-know-again",
            seen="{who} caught up {took} after its restart, through an ordinary exchange with a peer.",
            command="restart a-01",
            keys="own",
        ),
    ),
    then=(
        "Leave the tutorial, and press {next-fault}. It injects a fault, and then leads you from stop to stop through "
        "the protocol's response. The menu's Tutorials tab lists the whole course."
    ),
)

PARTITION = Experiment(
    name="partition",
    title="Partition and heal",
    watch=(
        "The rumour that starts at 6 s stays on one side of a partition, so its coverage stops at 48%. Agents on the "
        "other side cannot tell that they are missing anything. After the heal at 15 s, it reaches all of them within "
        "seconds."
    ),
    params={"agents": 40},
    script="at 5s partition a-0*,a-1* | a-2*,a-3*,a-4*\nat 6s rumour a-01 the bridge is closed\nat 15s heal",
    keys="{heal} heals earlier; select an agent on the ring to see how f2 reached it",
    strict=True,
    steps=(
        Step(
            goal="the rumour spreads",
            text="a-01 has a rumour. Informed agents keep passing it to random peers. Watch the curve.",
            when="coverage >= 100%",
            seen=(
                "One agent knew it, and {took} later all {agents} do. The number of informed agents roughly doubles "
                "each round."
            ),
        ),
        Step(
            goal="partition the network",
            text="Split the network in half: a-01 to a-20 on one side, a-21 to a-40 on the other.",
            when="partition",
            seen="The network is partitioned. It drops every message between the two sides.",
            command="partition a-0*,a-1*,a-20 | *",
            look="messages",
        ),
        Step(
            goal="start a rumour",
            text="Start a new rumour at a-01.",
            when="rumour",
            seen="{who} started the rumour {key}. Its messages to the other side are dropped.",
            command=NEW_RUMOUR,
            select="a-01",
            accepts="rumour a-01 *",
        ),
        Step(
            goal="the spread stops",
            text="The rumour spreads as far as it can.",
            when="heard 19 times",
            seen="It stopped at 20 of {agents} agents. Agents on the other side cannot tell that they are missing it.",
            ask=Question(
                text="Where will the curve stop?",
                answers={
                    "at 100%, only later": "all-know",
                    "near half": "heard 19 times and not all-know",
                    "near 0%: the rumour dies": "not heard",
                },
            ),
        ),
        Step(
            goal="heal the network",
            text="Heal the network, and watch the first exchange between the sides.",
            when="coverage >= 100%",
            seen="Every agent knows the rumour {took} after the heal. No agent had to detect the partition.",
            command="heal",
        ),
    ),
    then="What if agents fail instead of links? See “A third of the agents crash”.",
)

CONFLICT = Experiment(
    name="two-truths",
    title="Conflicting updates",
    watch=(
        "During a partition, both sides update the same key and call the result version 2. After the heal, every agent "
        f"resolves the conflict by the same rule: the update with {WINNING_ORIGIN} wins. No vote or leader is needed."
    ),
    params={"agents": 30},
    script=(
        "at 5s partition a-0*,a-1* | a-2*,a-30\n"
        'at 6s update a-01 f1 "the ferry leaves at one"\n'
        'at 6s update a-30 f1 "the ferry leaves at two"\n'
        "at 14s heal"
    ),
    keys="watch the winning version spread around the ring; {inspect} inspects an agent's updates",
    strict=True,
    steps=(
        Step(
            goal="version 1 spreads",
            text="a-01 spreads the ferry's departure time as version 1 of the key f1.",
            when="coverage >= 100%",
            seen="All {agents} agents have the same value for f1.",
        ),
        Step(
            goal="partition the network",
            text="Split the network: a-01 to a-19 on one side, the other eleven agents on the other.",
            when="partition",
            seen="The two sides cannot reach each other.",
            command="partition a-0*,a-1* | *",
            look="messages",
        ),
        Step(
            goal="update on one side",
            text="Update f1 at a-01: the ferry leaves at one.",
            when="replaced 18 times and rumour",
            seen="{who} wrote version {version}: “{text}”. Every agent on its side adopted it, because it is newer.",
            command='update a-01 f1 "the ferry leaves at one"',
            select="a-01",
        ),
        Step(
            goal="update on the other",
            text="a-30, on the other side, has not seen that update. Update f1 there too: the ferry leaves at two.",
            when="replaced 10 times and rumour",
            seen="“{text}” spreads on the side of {who}, also as version {version}. The two updates conflict.",
            command='update a-30 f1 "the ferry leaves at two"',
            select="a-30",
        ),
        Step(
            goal="heal the network",
            text="Heal the network, so that the two updates meet.",
            when="agreed",
            seen=f"After {{took}}, all agents have “{{text}}”. Between equal versions, {WINNING_ORIGIN} wins.",
            command="heal",
            ask=Question(
                text="There is no leader or vote. What happens?",
                answers={
                    "each side keeps its own": "knowledge-converges broken",
                    "one wins everywhere": "knowledge-converges holds",
                },
            ),
        ),
    ),
    then="What if an agent changes the text but keeps the version? See “One Byzantine agent”.",
)

PUSH = Experiment(
    name="last",
    title="Push gossip",
    watch=(
        "With push gossip, the number of informed agents doubles each round, so half are informed after eight or nine "
        "rounds. After that, most pushes reach a peer that already knows, and the last few agents take as many rounds "
        "again."
    ),
    params={"agents": 300, "mode": "push", "timing": "rounds"},
    keys="compare rounds to all with its theoretical value",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="a quarter are informed",
            text="One of 300 agents has an update. In each round, every informed agent pushes it to one random peer.",
            when="known",
            seen="At {time}, with one round per second, {count} of {of} agents are informed.",
        ),
        Step(
            goal="half are informed",
            text="A quarter of the agents now push the update, each to one peer.",
            when="half-know",
            seen=(
                "At {time}, {count} of {of} are informed. While few agents know it, few pushes are wasted and the "
                "count doubles."
            ),
            ask=Question(
                text="How long until half are informed?",
                answers={"a round or two": "time < 10s", "as long again": "time >= 10s"},
            ),
        ),
        Step(
            goal="all are informed",
            text="Half of the agents now push to random peers.",
            when="coverage >= 100%",
            seen=(
                "It took {rounds_to_all} in total. Late pushes mostly reach informed peers, so the last agents are "
                "found by luck."
            ),
            ask=Question(
                text="How long until all are informed?",
                answers={
                    "many more rounds": "rounds_to_all > 11",
                    "two rounds": "rounds_to_all > 10 and rounds_to_all <= 11",
                    "one round: it doubles": "rounds_to_all <= 10",
                },
            ),
        ),
        Step(
            goal="count redundant pushes",
            text="Look at how many pushes were redundant.",
            when="redundant_share > 0%",
            seen=(
                "{redundant_share} of all pushes were redundant. A sender cannot know which peers still need the "
                "update."
            ),
            look="metrics",
        ),
    ),
    then="“Pull gossip” repeats this with agents that ask for updates.",
)

PULL = Experiment(
    name="ask",
    title="Pull gossip",
    watch=(
        "With pull gossip, agents ask a random peer for updates. The start is slow, because few agents ask the one "
        "that knows. The end is fast, because every uninformed agent keeps asking. Push-pull, the default, combines "
        "the advantages of both."
    ),
    params={"agents": 300, "mode": "pull", "timing": "rounds"},
    keys="compare the two halves of the curve",
    speed=2.0,
    strict=True,
    steps=(
        Step(
            goal="a quarter are informed",
            text=(
                "One of 300 agents has an update. In each round, every agent asks one random peer for updates. This is "
                "pull gossip."
            ),
            when="known",
            seen=(
                "At {time}, {count} of {of} agents are informed. The start was slow, because few agents asked the one "
                "that knew."
            ),
        ),
        Step(
            goal="half are informed",
            text="Uninformed agents keep asking.",
            when="half-know",
            seen="At {time}, {count} of {of} are informed. Every second request now succeeds.",
        ),
        Step(
            goal="all are informed",
            text="Informed agents only have to answer.",
            when="coverage >= 100%",
            seen=(
                "It took {rounds_to_all} in total. Uninformed agents keep asking, and by now almost any peer can "
                "answer."
            ),
            ask=Question(
                text="How long until all are informed?",
                answers={"as long again": "rounds_to_all > 17", "a few rounds": "rounds_to_all <= 17"},
            ),
        ),
        Step(
            goal="count the updates",
            text="Look at how often the update was sent.",
            when="updates_per_agent > 0",
            seen=(
                "Updates sent per agent: {updates_per_agent}. Almost none were redundant, because an agent pulls only "
                "what it lacks."
            ),
            look="metrics",
        ),
    ),
    then="The default mode, push-pull, does both and needs about half as many rounds.",
)

COLD = Experiment(
    name="cold",
    title="Agents that lose interest",
    watch=(
        f"With k={QUICK_RULE.params.k}, an agent loses interest after {QUICK_RULE.describe_peers()} the rumour, and "
        "about one agent in five never hears it. This fraction, the residue, depends only on the traffic, as theory "
        "predicts."
    ),
    params=RUMOUR_PARAMS | {"k": QUICK_RULE.params.k},
    keys="compare residue with its theoretical value, e^-traffic",
    speed=2.0,
    strict=True,
    steps=_residue_steps(
        QUICK_RULE,
        "{left} of {of} agents never heard it. An agent meets an informed peer long before all are informed.",
        early=True,
    ),
    then=f"In “A more persistent rumour”, agents stop only after {PATIENT_RULE.spell_limit()} redundant pushes.",
)

PERSISTENT = Experiment(
    name="patient",
    title="A more persistent rumour",
    watch=(
        f"With k={PATIENT_RULE.params.k}, an agent spreads the rumour until {PATIENT_RULE.describe_peers()} it. About "
        "one agent in a hundred never hears it, instead of one in five, for less than three times the traffic."
    ),
    params=RUMOUR_PARAMS | {"k": PATIENT_RULE.params.k},
    keys="compare residue with its theoretical value, e^-traffic",
    speed=2.0,
    strict=True,
    steps=_residue_steps(
        PATIENT_RULE,
        "{left} of {of} agents never heard it. "
        f"{PATIENT_RULE.spell_limit().capitalize()} informed peers in a row are better evidence that all know.",
        early=False,
    ),
    then="Anti-entropy never stops comparing, so it leaves no residue. The other gossip tutorials use it.",
)

CRASH = Experiment(
    name="crash",
    title="A third of the agents crash",
    watch=(
        "A third of the agents are down when a second rumour starts. Gossip needs no list of live agents: all the "
        "others hear it, only slightly later. The crashed agents keep their data on disk, and catch up after a "
        "restart."
    ),
    params={"agents": 60},
    script="at 4s crash a-4*,a-5*\nat 5s rumour a-01 the bridge is closed\nat 15s restart a-4*,a-5*",
    keys="{restart} restarts the selected agent earlier",
    strict=True,
    steps=(
        Step(
            goal="the rumour spreads",
            text="a-01 has a rumour. Watch how long it takes to reach all 60 agents.",
            when="coverage >= 100%",
            seen="It took {took}.",
        ),
        Step(
            goal="crash 20 agents",
            text="Crash a-40 to a-59.",
            when="crash 20 times",
            seen="20 of {agents} agents are down, and the others have not noticed.",
            command="crash a-4*,a-5*",
            look="messages",
        ),
        Step(
            goal="start a rumour",
            text="Start a new rumour at a-01. One exchange in three will get no answer.",
            when="all-know",
            seen="{key} reached every running agent in {after}. A failed exchange costs only one round.",
            command=NEW_RUMOUR,
            select="a-01",
            ask=Question(
                text="Will the other 40 all hear it?",
                answers={"yes, but later": "coverage >= 100%", "no: too many are down": "coverage < 100%"},
            ),
            accepts="rumour a-01 *",
        ),
        Step(
            goal="restart them",
            text="Restart the 20 agents. They missed the rumour.",
            when="all-know-again",
            seen="They caught up in {took}, through ordinary exchanges. No agent had to track what they missed.",
            command="restart a-4*,a-5*",
        ),
    ),
    then="How do agents discover new peers? See “New agents join”.",
)

NEWCOMERS = Experiment(
    name="newcomers",
    title="New agents join",
    watch=(
        "Five agents join, and no other agent knows about them. Each greets three neighbours, and then one per second "
        "until all its neighbours know it. Its advertisement also spreads like a rumour, so half of the agents know it "
        "within seconds. The new agents catch up, and hear the rumour at 20 s as fast as the others."
    ),
    params={"agents": 30},
    script="at 6s join 5\nat 20s rumour a-01 the bridge is closed",
    keys="Events shows who discovers whom; zoom Agents to see how many peers each agent knows",
    strict=True,
    steps=(
        Step(
            goal="the rumour spreads",
            text="30 agents know each other, and a-01 has a rumour.",
            when="coverage >= 100%",
            seen="At {time}, all {agents} agents know it.",
        ),
        Step(
            goal="add five agents",
            text="Add five agents. They know their neighbours, but no other agent knows them.",
            when="newcomer",
            seen="Each greeted three neighbours. {who} is the first to learn of a new agent through gossip.",
            command="join 5",
            look="messages",
        ),
        Step(
            goal="the advertisements spread",
            text="A new agent's advertisement spreads with every exchange, like a rumour.",
            when="well-known 5 times",
            seen="After {took}, each of the five is known to half of the agents.",
            look="story",
        ),
        Step(
            goal="start a rumour",
            text="Start a new rumour at a-01.",
            when="all-know",
            seen="It reached all {agents} agents in {after}, including the new ones.",
            command=NEW_RUMOUR,
            select="a-01",
            ask=Question(
                text="Will it reach the new agents?",
                answers={"yes, like any other": "coverage >= 100%", "no, they are not listed": "coverage < 100%"},
            ),
            accepts="rumour a-01 *",
        ),
    ),
    then="What if some peers never answer? See “Peers that never answer”.",
)

SILENT = Experiment(
    name="silent",
    title="Peers that never answer",
    watch=(
        "A quarter of the agents pull updates but never answer. The others count unanswered requests. After two or "
        "three, when message loss is an unlikely cause, they avoid that peer for 30 s, and then for 60 s. Rumours flow "
        "around the silent agents, which still hear them because they pull."
    ),
    params={"agents": 12},
    script="at 1s byzantine a-1* silent\nat 40s rumour a-01 the bridge is closed",
    keys="the agents table shows how many peers avoid each agent",
    strict=True,
    steps=(
        Step(
            goal="silence three agents",
            text="Make a-10, a-11 and a-12 silent. They will pull updates but never answer.",
            when="byzantine",
            seen="To their peers, this looks like message loss.",
            command="byzantine a-1* silent",
            look="agents",
        ),
        Step(
            goal="a peer is suspected",
            text="Each agent counts its unanswered requests to each peer.",
            when="first-distrust",
            seen=(
                "{who} got no answer from one of them several times in a row. Loss is an unlikely cause, so it avoids "
                "that peer."
            ),
            look="story",
        ),
        Step(
            goal="all three are avoided",
            text="Agents do not share their suspicions. Watch the events.",
            when="shunned 3 times",
            seen="Half of the agents now avoid each of the three. Each agent found out on its own.",
            look="story",
        ),
        Step(
            goal="start a rumour",
            text="Start a new rumour at a-01.",
            when="all-know",
            seen="It reached every agent in {after}. The silent agents never answer, but they still pull.",
            command=NEW_RUMOUR,
            select="a-01",
            ask=Question(
                text="Will the silent agents hear it?",
                answers={"no, peers avoid them": "coverage < 100%", "yes, they pull it": "coverage >= 100%"},
            ),
            accepts="rumour a-01 *",
        ),
    ),
    then="Agents can detect silence. Can they detect a lie? See “One Byzantine agent”.",
)

WARNINGS = Experiment(
    name="warnings",
    title="Shared reputation",
    watch=(
        "a-05 never answers. An agent that notices this warns its neighbours. After warnings from two agents, they "
        "avoid a-05 without testing it themselves. The status line names the agents that warned."
    ),
    params={"agents": 12, "fanout": 2, "update_interval": 6.0, "share_reputation": True},
    script="at 1s byzantine a-05 silent",
    keys="{story} lists every warning in the Events pane",
)

BYZANTINE = Experiment(
    name="liar",
    title="One Byzantine agent",
    watch=(
        "A Byzantine agent changes the text of an update but keeps its version. Gossip cannot tell which text is "
        "genuine: two "
        "texts spread under one version, and one wins everywhere. The invariant one-text-per-version reports the first "
        "agent that was deceived, and the event that did it."
    ),
    params={"agents": 30},
    script="at 1s byzantine a-05 liar\nat 6s rumour a-05 the bridge is closed",
    keys="the status line names the violated invariant; {why} on its event shows the cause",
    strict=True,
    steps=(
        Step(
            goal="the rumour spreads",
            text="a-01 has a rumour, and all agents are honest.",
            when="coverage >= 100%",
            seen="All {agents} agents have the same text. Honest agents forward updates unchanged.",
        ),
        Step(
            goal="make a-05 Byzantine",
            text="a-05 is selected. Give it the Byzantine fault “liar”: it will alter every update that it sends.",
            when="byzantine",
            seen="It changes the text but keeps the version, so its peers cannot see the change.",
            command="byzantine a-05 liar",
            look="messages",
        ),
        Step(
            goal="start a rumour",
            text="Start a rumour at a-05. It will send its peers a different text.",
            when="one-text-per-version broken",
            seen=(
                "Two agents have different texts for one version. You can see the violated invariant in red, but they "
                "cannot."
            ),
            command="rumour a-05 the bridge is closed",
            look="story",
            select="a-05",
            accepts="rumour a-05 *",
        ),
        Step(
            goal="follow the rumour",
            text="A receiver cannot tell the two texts apart.",
            when="coverage >= 100%",
            seen="The lie spread with the rumour. Gossip delivers updates to all agents, but does not verify them.",
            ask=Question(
                text="Will the others stop the lie?",
                answers={
                    "yes, they compare texts": "one-text-per-version holds",
                    "no, they pass it on": "one-text-per-version broken",
                },
            ),
        ),
    ),
    then="PBFT reaches agreement if fewer than a third of the replicas lie. See its tutorials.",
)

EXPERIMENTS = (FIRST, PARTITION, CONFLICT, PUSH, PULL, COLD, PERSISTENT, CRASH, NEWCOMERS, SILENT, BYZANTINE, WARNINGS)
