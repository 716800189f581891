"""Tutorials and experiments for the Raft scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step
from scenarios.raft.protocol import rules
from scenarios.raft.protocol.membership import JOINT_QUORUM
from scenarios.raft.protocol.params import RaftParams
from scenarios.raft.protocol.rules import QUORUM, QUORUMS

SERVERS = RaftParams().servers
ENOUGH = f"{rules.quorum_size(SERVERS)} of {SERVERS} servers"

FIGURE_8_SCRIPT = """\
at 100ms campaign s1
at 150ms get c-1 x
at 300ms partition s1,s2,c-1 | *
at 310ms put c-1 x 1
at 390ms crash s1
at 400ms campaign s5
at 415ms partition s5 > *
at 430ms crash s5
at 440ms heal
at 440ms restart s1
at 450ms campaign s1
at 500ms campaign s1
at 555ms partition s1 > *
at 570ms crash s1
at 580ms heal
at 580ms restart s5
at 600ms campaign s5
at 650ms campaign s5
"""
SCRIPTED_PARAMS = {
    "latency_model": "constant",
    "clients": 1,
    "rate": 0.0,
    "election_timeout": "2s-4s",
    "heartbeat": 1.0,
    "batch": 1,
    "pipeline": 1,
}

LEADER = Experiment(
    name="leader",
    title="The leader crashes",
    watch=(
        "Five servers elect a leader, which replicates client requests to every log. It crashes at 2 s. Within 150 to "
        "300 ms a follower becomes a candidate and starts a new term, with every committed entry in its log. At 3 s "
        "the old leader restarts as a follower."
    ),
    script="at 2s crash leader\nat 3s restart *",
    keys="{crash} crashes the selected server; the crown marks the leader",
    strict=True,
    steps=(
        Step(
            goal="elect a leader",
            text=(
                "There is no leader yet. A server whose election timeout expires becomes a candidate and requests "
                "votes."
            ),
            when="elected",
            seen=(
                "{who} ♛ won {votes} of {voters} votes and leads term {term}. A term is a numbered period in which "
                "each server votes at most once."
            ),
        ),
        Step(
            goal="replicate requests",
            text=(
                "Clients send requests to the leader. It appends each one to its log and replicates it to the "
                "followers."
            ),
            when="answered 5 times",
            seen=(
                f"An entry is committed once {ENOUGH} store it. A server shows ░ until it learns that. Median "
                "request latency: {commit_latency_p50}."
            ),
        ),
        Step(
            goal="crash the leader",
            text="Crash the leader ♛.",
            when="crash",
            seen="The followers are not notified. They only stop receiving its heartbeats.",
            command="crash leader",
        ),
        Step(
            goal="the heartbeats stop",
            text="Each follower waits for a heartbeat until its random election timeout expires.",
            when="elected",
            seen=(
                "After {took}, {who} leads term {term}. It has every committed entry, or it could not have won a "
                f"{QUORUM}."
            ),
            ask=Question(
                text="Which server leads next?",
                answers={"one of the followers": "leader_changes > 0", "none, until it restarts": "leader_changes = 0"},
            ),
        ),
        Step(
            goal="restart the server",
            text="Restart the crashed server.",
            when="restart and answered 3 times",
            seen="It rejoins as a follower, and the new leader sends it the entries that it missed.",
            keys="restart",
            command="restart *",
            select="health:crashed",
        ),
    ),
    then="What if the leader is up but unreachable? See “A leader in the minority”.",
)

MINORITY = Experiment(
    name="minority",
    title="A leader in the minority",
    watch=(
        "At 1 s the leader and client c-1 are partitioned from the rest. The leader keeps accepting requests that it "
        "cannot commit, while the other four servers elect a new leader. After the heal at 3 s, the old leader sees "
        "the higher term, steps down and discards its uncommitted entries."
    ),
    script="at 1s partition leader,c-1 | *\nat 3s heal",
    keys="{partition} partitions the network, {heal} heals it",
    strict=True,
    steps=(
        Step(
            goal="commit entries",
            text=f"The leader ♛ replies to a client once {ENOUGH} store the entry.",
            when="answered 5 times",
            seen="{committed} are committed. An entry keeps its ░ edges on a follower until the leader's next message.",
        ),
        Step(
            goal="isolate the leader",
            text="Partition the leader and client c-1 from the rest.",
            when="partition",
            seen="Both are still up, and c-1 can still reach its leader.",
            command="partition leader,c-1 | *",
            look="messages",
        ),
        Step(
            goal="two leaders",
            text="The other four servers get no heartbeats, so they hold an election.",
            when="elected",
            seen=(
                "{who} leads term {term}, while the old leader still leads an earlier term. Raft allows one leader per "
                "term."
            ),
            ask=Question(
                text="Which leader can commit?",
                answers={
                    "both, each on its side": "state-machine-safety broken",
                    "only the one with 4 of 5": "state-machine-safety holds",
                },
            ),
        ),
        Step(
            goal="compare the logs",
            text="Watch the logs while c-2 sends requests to the new leader.",
            when="c-2 answered 5 times",
            seen="c-2 gets replies and c-1 does not. The old leader's new entries ░ reach only 1 of 5 servers.",
        ),
        Step(
            goal="heal the network",
            text="Heal the network.",
            when="steps-down",
            seen=(
                "{who} saw a higher term and stepped down. Its uncommitted entries will be overwritten. No client was "
                "told that they succeeded."
            ),
            command="heal",
        ),
    ),
    then=f"With check_quorum=yes, a leader steps down when it cannot reach a {QUORUM}. Set it in the menu.",
)

SPLIT = Experiment(
    name="split",
    title="Equal election timeouts",
    watch=(
        "Election timeouts lie between 150 and 155 ms, a range shorter than the message latency. All servers become "
        f"candidates at once and vote for themselves, so none wins a {QUORUM}. This repeats until one server starts "
        "its election first."
    ),
    params={"latency_model": "constant", "election_timeout": "150ms-155ms"},
    script="at 1s campaign s1",
    strict=True,
    steps=(
        Step(
            goal="the first elections",
            text="All servers have almost the same election timeout, so they become candidates together.",
            when="split_votes >= 3 and 5 of server state:candidate",
            seen=(
                "{split_votes} terms ended without a leader. Each candidate spent its only vote on itself. This is a "
                "split vote."
            ),
            ask=Question(
                text="Which candidate wins?",
                answers={"none": "split_votes >= 3", "the first, narrowly": "leader_changes > 0 or split_votes = 0"},
            ),
        ),
        Step(
            goal="give s1 a head start",
            text="Make s1 start an election before the other timeouts expire.",
            when="elected",
            seen="{who} leads term {term}. Its vote requests arrived before the others became candidates.",
            command="campaign s1",
            keys="",
        ),
        Step(
            goal="the leader stays",
            text="The leader's heartbeats reset the followers' election timers.",
            when="answered 4 times",
            seen=(
                "This is why Raft randomizes election timeouts: one server almost always times out well before the "
                "others."
            ),
        ),
    ),
    then="Set election_timeout to 150ms-300ms in the menu, and see how rare split votes become.",
)

FIGURE_8 = Experiment(
    name="figure-8",
    title="An entry from an earlier term",
    watch=(
        "Figure 8 of the Raft paper. Entry 3, from term 1, reaches four of five servers in term 3. It is still "
        "overwritten, because s5 has an entry from term 2. A leader therefore "
        f"{rules.COMMITS_EARLIER_TERMS}. Give s1 the fault counts-old-terms to lose a committed entry."
    ),
    params=SCRIPTED_PARAMS,
    script=FIGURE_8_SCRIPT,
    strict=True,
    steps=(
        Step(
            goal="an entry from term 1",
            text="s1 leads term 1. It is partitioned with s2 when a client request arrives.",
            when="time >= 0.34s",
            seen="Only s1 and s2 store entry 3. That is 2 of 5, so it is not committed. Next, s1 crashes.",
        ),
        Step(
            goal="a rival from term 2",
            text="s5 becomes a candidate, and s3 and s4 vote for it.",
            when="time >= 0.432s",
            seen=(
                "s5 led term 2 briefly and appended a different entry 3. It crashed before it could replicate that "
                "entry."
            ),
        ),
        Step(
            goal="four of five store it",
            text="s1 restarts, wins term 3, and replicates its old entry 3 to s3 and s4.",
            when="events >= 86",  # the second of two replies at 560ms; the next event is the crash of s1
            seen=f"s1 knows that 4 of 5 store it (▴), but does not commit it. {rules.COUNTING_RULE}",
            ask=Question(
                text="Is entry 3 committed once 4 of 5 store it?",
                answers={f"yes, that is a {QUORUM}": "committed >= 3", "no": "committed < 3"},
            ),
        ),
        Step(
            goal="s5 returns",
            text=f"s1 crashes again and s5 restarts. {rules.describe_lead((2, 3))} those of s3 and s4.",
            when="overwrites 3 times",
            seen=(
                "They elected s5, and its entry 3 replaces the old one. Had s1 committed that entry, a client's write "
                "would be lost."
            ),
        ),
    ),
    then="Run Raft with `--experiment figure-8` and give s1 the fault counts-old-terms. Which invariant fails?",
)

CLOCKS = Experiment(
    name="clocks",
    title="Lease reads with a slow clock",
    watch=(
        "A leader serves reads locally while its lease lasts, which is safe only if all clocks run at the same rate. "
        "The clock of s1 runs ten times too slowly. s1 is partitioned at 3 s and another server leads from 5 s, but s1 "
        "still trusts its lease, so c-2 reads a stale value at 9 s. With reads=read-index, no invariant is violated."
    ),
    params={"reads": "lease", "servers": 3, "rate": 0.0, "election_timeout": "1s-1500ms"},
    script=(
        "at 100ms campaign s1\n"
        "at 1s put c-1 x 1\n"
        "at 2s get c-2 x\n"
        "at 2500ms skew s1 -90%\n"
        "at 3s partition s1,c-2 | *\n"
        "at 3100ms put c-1 x 2\n"
        "at 9s get c-2 x"
    ),
)

MEMBERS = Experiment(
    name="members",
    title="Membership changes",
    watch=(
        "Two servers join at 1 s. They catch up as learners and then become voters one at a time, so that consecutive "
        f"{QUORUMS} always overlap. At 3 s the leader is removed: it commits that change and steps down. With "
        f"membership=joint, several servers change at once, using {JOINT_QUORUM}."
    ),
    params={"servers": 3, "check_quorum": True},
    script="at 1s add-server\nat 1s add-server\nat 3s remove-server leader",
)

EXPERIMENTS = (LEADER, MINORITY, SPLIT, FIGURE_8, CLOCKS, MEMBERS)
