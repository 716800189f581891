"""Tutorials for the interop scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

ONE_CALL = {"rate": 0.0, "calls": 1}


def _discovery(text: str) -> Step:
    return Step(
        goal="discover the agents",
        text=text,
        when="discovered 4 times",
        seen="The client knows the skill of each agent. It read three agent cards and verified one ANP description.",
    )


FOUR_PROTOCOLS = (
    _discovery("The client has only the addresses of the agents. It asks each for an agent card or a description."),
    Step(
        goal="delegate a task",
        text="Submit a task that needs the skill pay-invoice.",
        command="submit pay-invoice",
        when="completed",
        ask=Question(
            "Which protocol carries the call of the tool charge_card?",
            {"A2A, like the task": "tool_calls = 0", "MCP": "tool_calls > 0"},
        ),
        seen="The client sent the task to {agent} over A2A, and that agent called the tool over MCP.",
    ),
    Step(
        goal="use the legacy agent",
        text="Submit a task that needs the skill translate. Only the legacy agent has it, and it does not speak A2A.",
        command="submit translate",
        when="completed",
        ask=Question("Does the legacy agent get the task?", {"yes": "acp_runs > 0", "no": "acp_runs = 0"}),
        seen="The adapter turned the A2A task into an ACP run, and the output of the run into an artifact.",
    ),
)
RUNS_TWICE = (
    _discovery("In this run, no server deduplicates requests."),
    Step(
        goal="lose the tool's reply",
        text="Make the tool server drop its first reply to each call. Then submit a payment.",
        command="byzantine tools drops-results\nsubmit pay-invoice",
        when="call-retried",
        seen="{who} cannot tell whether its request or the reply was lost, so it calls {tool} again.",
    ),
    Step(
        goal="count the charges",
        text="The second request has the same arguments, and a new JSON-RPC id.",
        when="completed",
        ask=Question("How often is the card charged?", {"once": "tool_executions = 1", "twice": "tool_executions > 1"}),
        figure="tool_executions",
        seen="MCP does not identify retries, so the tool ran {tool_executions} times. The client sees no error.",
    ),
)
IDEMPOTENCY_KEY = (
    _discovery("In this run, every tool call has an idempotency key, and the server stores the result under it."),
    Step(
        goal="lose the tool's reply",
        text="Make the tool server drop its first reply to each call. Then submit a payment.",
        command="byzantine tools drops-results\nsubmit pay-invoice",
        when="executed",
        seen="The server has run {tool} and stored its result, but the reply is lost.",
    ),
    Step(
        goal="crash the caller",
        text="Crash agent-3 and restart it. It resumes the task from its store.",
        command="crash agent-3\nrestart agent-3",
        when="completed",
        ask=Question("How often is the card charged?", {"once": "tool_executions = 1", "twice": "tool_executions > 1"}),
        figure="tool_executions",
        seen="The key comes from the stored task, so the retry had the same key and got the stored result.",
    ),
)
TAMPERING = (
    _discovery("agent-2 publishes a signed ANP description. agent-3 publishes an agent card without a signature."),
    Step(
        goal="alter a description",
        text="Let an attacker alter the skill in the description of agent-2. Then make the client read it again.",
        command="byzantine agent-2 tampered\nrediscover",
        when="bad-signature or discovered 4 times",
        ask=Question("Does the client notice?", {"yes": "invalid_signatures > 0", "no": "invalid_signatures = 0"}),
        seen="The signature no longer matches the key in the DID document, so the client does not use agent-2.",
    ),
    Step(
        goal="alter an agent card",
        text="Do the same to the card of agent-3. It then claims the skill book-flight.",
        command="byzantine agent-3 tampered\nrediscover",
        when="discovered 3 times",
        seen="The client cannot check a card without a signature, so it believes the claim.",
    ),
    Step(
        goal="rely on the card",
        text="Submit two tasks that need book-flight.",
        command="submit book-flight 2",
        when="completed 2 times",
        ask=Question("Does agent-3 get one of them?", {"yes": "a2a_tasks > 2", "no": "a2a_tasks = 2"}),
        seen="agent-3 received an order that was not meant for it. It rejected the task, and agent-1 took over.",
    ),
)

EXPERIMENTS = (
    Experiment(
        name="four-protocols",
        title="One system, four protocols",
        watch="The client finds agents over A2A and ANP. One task leads to an MCP tool call, another to an ACP run.",
        params=ONE_CALL,
        script="at 1.5s submit pay-invoice\nat 2.2s submit translate",
        strict=True,
        steps=FOUR_PROTOCOLS,
        then="Zoom the main view and switch to its sequence diagram. Select a message to read its JSON.",
    ),
    Experiment(
        name="runs-twice",
        title="A lost reply and a retry",
        watch="The reply to a tool call is lost. The agent retries, and without deduplication the tool runs again.",
        params={**ONE_CALL, "deduplicate": False},
        script="at 1.5s byzantine tools drops-results\nat 1.5s submit pay-invoice",
        strict=True,
        steps=RUNS_TWICE,
        then="With -p deduplicate=no -p loss=0.2, a call runs its tool 1.25 times on average.",
    ),
    Experiment(
        name="idempotency-key",
        title="A retry with an idempotency key",
        watch="A reply is lost and the caller crashes. Its retry has the same key, and gets the stored result.",
        params=ONE_CALL,
        script="at 1.5s byzantine tools drops-results\nat 1.5s submit pay-invoice\n"
        "at 2s crash agent-3\nat 2.2s restart agent-3",
        strict=True,
        steps=IDEMPOTENCY_KEY,
        then="ACP has no such key. Add loss, submit translate tasks, and watch acp_runs.",
    ),
    Experiment(
        name="tampering",
        title="Signed and unsigned discovery",
        watch="Two discovery documents are altered. The client rejects the signed one but believes the unsigned one.",
        params=ONE_CALL,
        script="at 1.5s byzantine agent-2,agent-3 tampered\nat 1.5s rediscover\nat 2s submit book-flight 2",
        strict=True,
        steps=TAMPERING,
        then="With discovery=anp, every remote agent signs its description.",
    ),
)
