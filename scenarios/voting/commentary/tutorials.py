"""Experiments and tutorials for the voting scenario."""

from functools import partial

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

step = partial(Step, keys="")  # the tutorial runs each step's commands itself
POLL_CLOSED = "decided or lapsed"


def _winner_question(*candidates: str) -> Question:
    """Return a question with `candidates` as its answers. `none` stands for no decision."""
    answers = {"nothing is decided" if name == "none" else name: f"winner = {name}" for name in candidates}
    return Question(text="Who wins?", answers=answers)


QUORUM = (
    step(
        goal="simple majority",
        text="Five voters decide on a motion: three are for it, and two against.",
        when=POLL_CLOSED,
        seen="The motion passes by a simple majority. The bars show that it would fail under the two-thirds rule.",
    ),
    step(
        goal="two crashes",
        text="Two supporters, v-1 and v-2, crash. The chair opens a new poll.",
        when=POLL_CLOSED,
        seen="Three votes meet the quorum (the minimum turnout), so at the deadline two of five voters decide.",
        command="crash v-1,v-2\npropose",
        ask=_winner_question("none", "yes", "no"),
    ),
    step(
        goal="a third crash",
        text="v-3 crashes too. The two remaining voters are against the motion.",
        when=POLL_CLOSED,
        seen="No decision: {why}. The three missing voters could be deciding the opposite elsewhere.",
        command="crash v-3\npropose",
        ask=_winner_question("none", "no"),
    ),
)
RULES = (
    step(
        goal="plurality",
        text="Tennessee picks a capital. 42 of 100 voters want Memphis (M); all others rank it last.",
        when=POLL_CLOSED,
        seen="{winner} has the most first places, although it loses against each rival head to head.",
    ),
    step(
        goal="Borda count",
        text="The same voters use the Borda count: 3 points for a first place, then 2, 1 and 0.",
        when=POLL_CLOSED,
        seen="{winner} (Nashville) wins. It also beats each rival head to head, which makes it the Condorcet winner.",
        command="propose borda",
        ask=_winner_question("N", "M", "K"),
    ),
    step(
        goal="instant run-off",
        text="In each round, the candidate in last place is eliminated, and its ballots go to their next choice.",
        when=POLL_CLOSED,
        seen="{winner} (Knoxville) gains the votes of C, then of N. The same ballots elected three winners.",
        command="propose irv",
        ask=_winner_question("N", "M", "K"),
    ),
)
PARADOX = (
    step(
        goal="majority cycle",
        text="Three voters rank A>B>C, B>C>A and C>A>B. Watch the head-to-head results.",
        when=POLL_CLOSED,
        seen="A beats B, B beats C, and C beats A: Condorcet's paradox. {winner} wins only by the tie-break.",
    ),
    step(
        goal="one voter changes",
        text="v-3 changes to C>B>A. Now all preferences fit one axis, with B between A and C.",
        when=POLL_CLOSED,
        seen="{winner} beats both rivals. If preferences fit one axis, the median voter's favourite always does.",
        command="prefer v-3 C>B>A\npropose",
        ask=_winner_question("A", "B", "C"),
    ),
)
STRATEGY = (
    step(
        goal="sincere votes",
        text="Five voters rank A>B>C, and four B>A>C. The Borda count awards points by rank.",
        when=POLL_CLOSED,
        seen="{winner}, the majority's favourite, wins. Every voter ranks C last.",
    ),
    step(
        goal="burying",
        text="The four supporters of B become strategic: they may misreport their ranking. All vote again.",
        when=POLL_CLOSED,
        seen="They buried {sincere_winner} below C, and {winner} wins. The insincere ballots paid off.",
        command="byzantine v-6,v-7,v-8,v-9 strategic\npropose",
        ask=_winner_question("A", "B", "C"),
    ),
    step(
        goal="instant run-off",
        text="The same voters use instant run-off. The four are still strategic.",
        when=POLL_CLOSED,
        seen=(
            "{winner} wins: lower ranks count only after an elimination, so burying fails. But every fair rule can "
            "be manipulated somehow."
        ),
        command="propose irv",
        ask=_winner_question("A", "B", "C"),
    ),
)
CLONES = (
    step(
        goal="two candidates",
        text="Six voters want A, and four want B.",
        when=POLL_CLOSED,
        seen="{winner} wins. Of the seven rules in this scenario, {rules_agree} agree.",
    ),
    step(
        goal="add a clone",
        text="A', a clone of A, enters the race. Every voter ranks it next to A.",
        when=POLL_CLOSED,
        seen="A and its clone split the vote, and {winner} wins against the majority.",
        command="clone A",
        ask=_winner_question("A", "B"),
    ),
    step(
        goal="Schulze method",
        text="The same three candidates run under the Schulze method.",
        when=POLL_CLOSED,
        seen="{winner} wins again. The Schulze method and instant run-off are independent of clones.",
        command="propose schulze",
    ),
)
LIQUID = (
    step(
        goal="direct votes",
        text="Three voters are for a motion, and four against.",
        when=POLL_CLOSED,
        seen="“{winner}” wins; turnout is {turnout}.",
    ),
    step(
        goal="delegation cycle",
        text="Two opponents, v-4 and v-5, delegate their votes to each other.",
        when=POLL_CLOSED,
        seen="Neither votes, so both votes are lost: turnout is {turnout}, and “{winner}” wins.",
        command="delegate v-4 v-5\ndelegate v-5 v-4\npropose",
        ask=_winner_question("yes", "no"),
    ),
    step(
        goal="delegation chain",
        text="v-5 delegates to v-6 instead.",
        when=POLL_CLOSED,
        seen="The vote of v-4 follows the chain: v-6 casts three votes, and “{winner}” wins.",
        command="delegate v-5 v-6\npropose",
    ),
)
EXPERIMENTS = (
    Experiment(
        name="quorum",
        title="Majorities and a quorum",
        watch="Three of five voters support a motion. It fails when two crash, and loses its quorum when a third does.",
        params={"rule": "simple", "profile": "yes:3; no:2"},
        script="at 7s crash v-1,v-2\nat 7s propose\nat 19s crash v-3\nat 19s propose",
        strict=True,
        steps=QUORUM,
        speed=2.0,
    ),
    Experiment(
        name="rules",
        title="One election, three rules",
        watch="The same hundred ballots elect M by plurality, N by Borda count, and K by instant run-off.",
        params={"profile": "M>N>C>K:42; N>C>K>M:26; C>K>N>M:15; K>C>N>M:17"},
        strict=True,
        steps=RULES,
        speed=1.0,
    ),
    Experiment(
        name="paradox",
        title="Condorcet's paradox",
        watch="The majority's preferences form a cycle: for every candidate, two of three voters prefer another.",
        params={"rule": "copeland", "profile": "A>B>C; B>C>A; C>A>B"},
        strict=True,
        steps=PARADOX,
        speed=1.0,
    ),
    Experiment(
        name="strategy",
        title="Strategic voting",
        watch="Under the Borda count, a minority wins by ranking its rival last. Under instant run-off, it cannot.",
        params={"rule": "borda", "profile": "A>B>C:5; B>A>C:4"},
        script="at 7s byzantine v-6,v-7,v-8,v-9 strategic\nat 7s propose",
        strict=True,
        steps=STRATEGY,
        speed=1.0,
    ),
    Experiment(
        name="clones",
        title="A similar candidate enters",
        watch="The majority's candidate gets a clone. The two split the vote, and plurality elects the rival.",
        params={"profile": "A>B:6; B>A:4"},
        script="at 7s clone A",
        strict=True,
        steps=CLONES,
        speed=1.0,
    ),
    Experiment(
        name="liquid",
        title="Delegated votes",
        watch="Two voters delegate to each other. The chair detects the cycle, and the minority wins without them.",
        params={"rule": "simple", "profile": "yes:3; no:4"},
        script="at 0s delegate v-4 v-5\nat 0s delegate v-5 v-4",
        strict=True,
        steps=LIQUID,
        speed=1.0,
    ),
    Experiment(
        name="weights",
        title="Weighted voting",
        watch="One voter holds three of five votes, which is a quorum and a majority. Without weights, it would lose.",
        params={"rule": "weighted", "profile": "yes:1; no:2", "weights": "3,1,1"},
    ),
)
