"""Tutorials for the Byzantine generals scenario. They follow the examples of Lamport, Shostak and Pease (1982)."""

from msgspec.structs import replace

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

OBEYS = Question(text="Does g1 attack?", answers={"yes, it obeys": "valid = 1", "no, it retreats": "valid = 0"})
AGREE = Question(text="Do the loyal lieutenants agree?", answers={"no, they split": "agreed = 0", "yes": "agreed = 1"})
COMMANDER_BETRAYS = "byzantine g2 honest\nbyzantine g0 split\norder attack"


def _traitor_step(general: str, mode: str, *, text: str, seen: str) -> Step:
    return Step(
        goal=f"make {general} a traitor",
        text=text,
        when=f"{general} byzantine",
        seen=seen,
        command=f'byzantine {general} "{mode}"',
    )


def _round_step(number: int, *, text: str, seen: str) -> Step:
    return Step(goal=f"round {number}", text=text, when=f"rounds >= {number}", seen=seen)


def _decision_step(*, text: str, ask: Question, seen: str) -> Step:
    return Step(goal="the lieutenants decide", text=text, when="verdict", seen=seen, ask=ask)


FOUR = (
    _traitor_step(
        "g3",
        "flip",
        text="Make g3 a traitor with the Byzantine fault “flip”.",
        seen="g3 ☠ will relay the opposite of what it receives. The others do not know that it is a traitor.",
    ),
    _round_step(
        1,
        text="The commander g0 orders its three lieutenants to attack ▲.",
        seen="Each lieutenant has the order, but cannot know whether g0 sent the others the same one.",
    ),
    _decision_step(
        text="Each lieutenant relays the order to the others, and follows the majority.",
        ask=OBEYS,
        seen="g1 has ▲ from g0, ▲ from g2 and ▽ from g3, so the lie is outvoted. This took {messages} messages.",
    ),
)
THREE = (
    _traitor_step(
        "g2",
        "flip",
        text="There are only three generals. Make g2 a traitor with the Byzantine fault “flip”.",
        seen="One general in three is a traitor.",
    ),
    _decision_step(
        text="g0 orders attack. g2 will claim that the order was retreat. A tie means retreat.",
        ask=OBEYS,
        seen="g1 has one attack ▲ and one retreat ▽, so it disobeys a loyal commander. Should it trust g0 in a tie?",
    ),
    Step(
        goal="a traitorous commander",
        text="Run it again with a loyal g2, and a commander that sends each lieutenant a different order.",
        when="verdict",
        seen="g1 again has ▲ and ▽. If both trusted g0 in a tie, they would now disagree. No rule works in both cases.",
        command=COMMANDER_BETRAYS,
    ),
)
BY_HAND = (
    replace(
        _traitor_step(
            "g0",
            "says retreat to g1, attack",
            text="Play the traitor. Choose the Byzantine fault “says”, and type which order g0 sends to whom.",
            seen="The commander will send exactly those orders.",
        ),
        accepts='byzantine g0 "says *',
    ),
    _round_step(
        1, text="The commander sends your orders.", seen="Without another round, each lieutenant would obey you."
    ),
    _decision_step(
        text="The lieutenants relay your orders to each other.",
        ask=AGREE,
        seen="Each lieutenant takes the majority of the same three values, so {outcome}.",
    ),
)
SEVEN = (
    _round_step(
        1,
        text="Two of seven generals are traitors: the commander g0, and g6.",
        seen="g0 ordered three lieutenants to attack ▲, and three to retreat.",
    ),
    _round_step(
        2,
        text="Each lieutenant relays its order to the others.",
        seen="g6 relays different orders to different lieutenants. If they decided now, they would disagree.",
    ),
    _decision_step(
        text="In a third round, each lieutenant relays what the others relayed.",
        ask=AGREE,
        seen="They agree on what g6 said, so {outcome}. This took {messages} messages. Right arrow expands a row.",
    ),
)
SIGNED = (
    _traitor_step(
        "g2",
        "flip",
        text="There are three generals again, but orders are signed. Give g2 the Byzantine fault “flip”.",
        seen="g2 can alter an order, but it cannot forge the signature of g0.",
    ),
    _decision_step(
        text="g2 will claim that g0 ordered retreat.",
        ask=OBEYS,
        seen="The signature is invalid, so g1 rejects the altered order and attacks.",
    ),
    Step(
        goal="g0 signs two orders",
        text="Run it again with a loyal g2, and a commander that signs a different order for each.",
        when="verdict",
        seen="Both lieutenants hold both signed orders, which proves that g0 is a traitor: {outcome}.",
        command=COMMANDER_BETRAYS,
        ask=AGREE,
    ),
)
AMBUSH = (
    _round_step(
        1,
        text="The signed-message algorithm SM(1) tolerates one traitor. Here g0 and g3 are traitors and share keys.",
        seen="Every lieutenant was ordered to attack ▲.",
    ),
    _decision_step(
        text="In the last round, g3 sends g1 a retreat that both traitors have signed.",
        ask=AGREE,
        seen="No round is left for g1 to relay it, so {outcome}. This is why m traitors require m + 1 rounds.",
    ),
)

FOUR_GENERALS = {"generals": 4, "m": 1, "traitors": 0}
THREE_GENERALS = {"generals": 3, "m": 1, "traitors": 0}
EXPERIMENTS = (
    Experiment(
        name="four",
        title="Four generals, one traitor",
        watch="g3 lies about the order. Each loyal lieutenant outvotes it two to one, and obeys (Figure 3).",
        params=FOUR_GENERALS,
        script="at 0s byzantine g3 flip",
        strict=True,
        steps=FOUR,
        then="Give g2 the fault “flip” too, and run the command “order attack”.",
    ),
    Experiment(
        name="three",
        title="Three generals, one traitor",
        watch=(
            "g0 and g2 contradict each other, and g1 cannot tell which one lies. It disobeys a loyal commander, which "
            "violates condition IC2 (Figure 1 and Figure 2)."
        ),
        params=THREE_GENERALS,
        script="at 0s byzantine g2 flip",
        strict=True,
        steps=THREE,
        then="Six generals cannot tolerate two traitors either. Try generals=6 and m=2.",
    ),
    Experiment(
        name="by-hand",
        title="Play the traitor",
        watch="You choose the commander's order to each lieutenant. They compare orders and still agree (Figure 4).",
        params=FOUR_GENERALS,
        script="at 0s byzantine g0 says",
        strict=True,
        steps=BY_HAND,
        then="Make g3 a traitor too, and find orders that make the loyal lieutenants disagree.",
    ),
    Experiment(
        name="seven",
        title="Two traitors, three rounds",
        watch="After two rounds, the loyal lieutenants would disagree. A third round of relaying makes them agree.",
        params={"traitors": 0},
        script="at 0s byzantine g0,g6 split",
        strict=True,
        steps=SEVEN,
        then="With m=1 there are only two rounds, and the traitors win.",
    ),
    Experiment(
        name="signed",
        title="Three generals with signatures",
        watch="A traitor cannot alter an order that a loyal commander has signed. g1 rejects the forgery and obeys.",
        params={**THREE_GENERALS, "algorithm": "sm"},
        script="at 0s byzantine g2 flip",
        strict=True,
        steps=SIGNED,
        then="Signatures tolerate any number of traitors. Try seven generals with m=5.",
    ),
    Experiment(
        name="ambush",
        title="Two traitors share their keys",
        watch=(
            "Two traitors send one lieutenant a signed retreat when it is too late to relay it. The loyal lieutenants "
            "disagree, which violates condition IC1."
        ),
        params={**FOUR_GENERALS, "algorithm": "sm"},
        script="at 0s byzantine g0,g3 ambush",
        strict=True,
        steps=AMBUSH,
        then="With m=2, the extra round defeats this attack.",
    ),
)
