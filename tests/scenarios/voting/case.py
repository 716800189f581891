"""The `voting` data for the tests that run on every scenario."""

from tests.support.cases import Case, Condition, CrashRun, crashes, script, three_faults

CRASH_RUNS = (
    # The voters crash before the proposal, while deciding and after the result. The chair crashes in between.
    CrashRun(
        "voting",
        {"delegation": 0.3},
        script(crashes("role:voter", 0, 3, 0.01, 4), crashes("chair", 2, 1, 0.1, 1)),
        30,
        {
            "Chair": "poll=raises",
            "Voter": "preference=notes delegate=notes proposal=notes ballot=notes "
            "sincere=sincere_winner informed=messages",
        },
    ),
)

CASE = Case(
    parameters="voters candidates rule culture profile quorum weights deadline delegation strategic",
    choices={
        "rule": "simple absolute two-thirds unanimous weighted plurality borda copeland irv schulze kemeny approval",
        "culture": "impartial spatial single-peaked mallows file",
    },
    metrics="winner condorcet_winner turnout quorum_reached messages rules_agree manipulable",
    smallest={"voters": 1, "candidates": 2, "delegation": 1, "strategic": 1},
    short={},
    checkpointed={"voters": 200, "strategic": 0.3, "delegation": 0.3},
    snapshot=("rules", 4.5),
    faults=(*three_faults("v-1", "v-1,v-2,v-3", "loss 30%"), (11, "propose"), (17, "propose")),
    crash_runs=CRASH_RUNS,
    progress=lambda sim: min(voter.informed for voter in sim.alive()[1:]),
    bounded_state=(1800, "crash v-1"),
    small={"voters": 9},
    conditional=[
        Condition("quorum", params={"availability": 0.5}, changed={"quorum": 1.0}),
        Condition("loss", changed={"loss": 0.5}),
        Condition("strategic", seed=2, changed={"strategic": 1.0}),
    ],
    digest_runs=("-p culture=spatial -p rule=borda -p delegation=0.3 -p strategic=0.4",),
)
