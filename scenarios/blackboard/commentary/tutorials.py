"""Experiments and tutorials for the blackboard scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step
from scenarios.blackboard.protocol.sudoku.puzzles import HARD

CLOSED = "solved or abandoned"

SPECIALISTS = Experiment(
    name="specialists",
    title="Specialists share a board",
    watch=(
        "Each source knows one rule of Sudoku, and builds on the entries of the others. At 3 s the source of naked "
        "singles crashes, and the remaining ones finish without it."
    ),
    script="at 3s crash naked",
    strict=True,
    steps=(
        Step(
            goal="the control cycle",
            text="Each source rates what it could add to the board. The controller activates the highest rating.",
            when="posted 9 times",
            seen="Each digit has its author's colour. Every change lets the sources find more, and they rate again.",
        ),
        Step(
            goal="lose a specialist",
            text="Crash the source naked, which fills the cells that only one digit fits.",
            command="crash naked",
            ask=Question("Is the puzzle still solved?", {"yes": "solution != none", "no": "solution = none"}),
            when=CLOSED,
            seen="It is solved at {solved_at}. No source calls another, so none of them has missed it.",
        ),
    ),
    then="Select a digit in the main view. The action Why then marks the entries that support it.",
)

RETRACTION = Experiment(
    name="retraction",
    title="A wrong assumption",
    watch=(
        "The run starts with a wrong guess. The sources build on it until the checker finds a contradiction. It "
        "retracts the guess with every entry that rests on it, and keeps the others."
    ),
    script="at 0s assume r6c8 4",
    strict=True,
    steps=(
        Step(
            goal="assume a digit",
            text="Assume a 4 in row 6, column 8. It fits there now, but it is wrong.",
            command="assume r6c8 4",
            when="posted 3 times",
            seen="The guess is marked ?. The sources use it like any other entry, and record what they rely on.",
        ),
        Step(
            goal="the contradiction",
            text="Sooner or later, the entries contradict each other. The checker then retracts the guess.",
            ask=Question(
                "What else is retracted?",
                {"nothing": "retracted = 1", "what rests on it": "retracted > 1"},
            ),
            when="retracted",
            seen="{dependents} entries ✗ rested on {text}, and fall with it. The other entries stay.",
        ),
        Step(
            goal="finish",
            text="The checker has also posted that the cell cannot be 4. Let the sources finish.",
            when=CLOSED,
            seen="The puzzle is solved after {entries} entries, of which {retracted} were retracted.",
        ),
    ),
    then="In the demo, the guesser makes such assumptions itself.",
)

WRONG_SOURCE = Experiment(
    name="wrong-source",
    title="A wrong source",
    watch=(
        "The source boxes posts false digits. The checker traces each contradiction to an entry that does not follow "
        "from its support. After two strikes, the controller picks that source last."
    ),
    script="at 0s byzantine boxes wrong",
    strict=True,
    steps=(
        Step(
            goal="a false digit",
            text="Make the source boxes post wrong digits.",
            command="byzantine boxes wrong",
            when="retracted",
            seen="{text} did not follow from its support, so the checker retracted it. Its author gets a strike.",
        ),
        Step(
            goal="the outcome",
            text="The source keeps offering, and keeps being wrong.",
            ask=Question("Is the puzzle solved?", {"yes": "solution != none", "no": "solution = none"}),
            when=CLOSED,
            seen="After two strikes, the controller prefers every other source. {retracted} entries were retracted.",
        ),
    ),
)

FLOOD = Experiment(
    name="flood",
    title="A flooding source",
    watch=(
        "The checker claims the highest rating in every cycle and posts noise. With strikes=0 the controller keeps "
        "picking it, so no other source works, and the board fills up."
    ),
    params={"strikes": 0},
    script="at 0s byzantine checker flood",
    strict=True,
    speed=2.0,
    steps=(
        Step(
            goal="flood the board",
            text="This controller trusts all ratings. Make the checker flood the board.",
            command="byzantine checker flood",
            ask=Question("Who gets to work?", {"the checker": "entries >= 75", "every source": "entries < 75"}),
            when="activated 5 times",
            seen="The checker always claims a rating of 100, so the other sources starve.",
        ),
        Step(
            goal="end the flood",
            text="Make the checker honest again.",
            command="byzantine checker honest",
            when=CLOSED,
            seen="The puzzle is solved. With the default strikes=2, the controller would have demoted the checker.",
        ),
    ),
)

EVIDENCE = Experiment(
    name="evidence",
    title="Noisy evidence",
    watch=(
        "Three sensors, each correct 8 times out of 10, see A, A and B. The fuser's belief in A rises to 94%, and "
        "falls back to 80%: two opposite observations cancel."
    ),
    params={"problem": "identification", "evidence": "A,A,B", "work": 1.0},
    strict=True,
    steps=(
        Step(
            goal="two observations",
            text="A and B are equally likely. Each sensor is correct 8 times out of 10, and the first two see A.",
            when="fuser contributed 2 times and entries >= 4",
            seen="The fuser applies Bayes' rule to the board's observations. A now has a probability of {posterior}.",
        ),
        Step(
            goal="a dissenter",
            text="The third sensor sees B.",
            ask=Question("How likely is A then?", {"67%": "posterior < 75%", "80%": "posterior >= 75%"}),
            when=CLOSED,
            seen="{posterior}. One A and one B cancel, which leaves the weight of a single observation.",
        ),
    ),
)

EXPERIMENTS = (
    SPECIALISTS,
    RETRACTION,
    WRONG_SOURCE,
    FLOOD,
    EVIDENCE,
    Experiment(
        name="backtracking",
        title="A hard Sudoku",
        watch=(
            "No rule applies to this puzzle for long, so the guesser assumes digits. The checker retracts each guess "
            "that leads to a contradiction, and excludes that digit."
        ),
        params={"puzzle": HARD},
    ),
)
