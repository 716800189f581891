"""A client that sends a request each second, and repeats it after a timeout, with the stories of that protocol."""

from engine.base.duration import SECOND
from engine.declarations.obstacles import Obstacle, Reach
from engine.declarations.stories import Effect, Stories, Story, StoryStop, stage
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from scenarios.common.silence import can_exchange
from scenarios.launch import launch
from swarmscope import Agent, Message, Note, Role, Scenario, Work, liveness

CLIENT, SERVER = 0, 1


class Ask(Message):
    pass


class Answer(Message):
    pass


class Retries(Note):
    pass


class GivesUp(Note):
    pass


class Client(Agent):
    def __init__(self, params):
        self.answers, self.attempts = 0, 0

    def on_start(self):
        self.ctx.set_timer("ask", SECOND)

    def on_timer(self, name):
        if self.attempts:
            self.ctx.note(GivesUp() if self.attempts == 6 else Retries())
        self.attempts += 1
        self.ctx.send(SERVER, Ask())
        self.on_start()

    def on_answer(self, sender, answer):
        self.answers, self.attempts = self.answers + bool(self.attempts), 0


class Server(Agent):
    def on_ask(self, sender, ask):
        self.ctx.send(sender, Answer())


class Retry(Story):
    cues = hears = (Retries,)

    @classmethod
    def at_change(cls, sim, change):
        return cls(sim) if change.separates(CLIENT, SERVER) and sim.lifecycle.is_up(CLIENT) else None

    @stage("Wait for the retry", "The client did not retry")
    def retry(self, sim):
        note = self.first(Retries)
        return note and StoryStop("The client retries.", note=note)

    @stage("Check the outcome", "It did not end")
    def outcome(self, sim):
        return StoryStop("All is well.", tone="good")


class GivingUp(Story):
    cues = (GivesUp,)

    @stage("Wait", "It did not give up")
    def give_up(self, sim):
        return StoryStop("The client gives up.", tone="warn")


def measure_work(sim):
    client = sim.agents[CLIENT]
    return Work("request", "answered", client.answers, int(client.attempts > 0))


def obstacles(sim):
    if not can_exchange(sim, CLIENT, SERVER):
        yield Obstacle(Reach.ALL, lambda: ("The client cannot reach its server",))


class Requests(Scenario):
    """Requests and answers."""

    name = "requests"
    roles = (Role("client-{}", Client, 1), Role("server-{}", Server, 4))
    is_endless = True
    stories = Stories(
        responses=(GivingUp, Retry),
        rules={Effect.DUPLICATES: lambda sim, change: StoryStop("The client counts one answer.")},
        role=lambda sim, agent: "server" if agent == SERVER else "",
        obstacles=obstacles,
    )

    @liveness(work=measure_work)
    def answered(self, sim):
        return None


def run(script, seconds):
    sim = launch(Requests, {}, 1, script.replace("; ", "\n"), record=True)
    sim.run(until=seconds)
    assert sim.sample_error is None, repr(sim.sample_error)
    return sim


def told(sim):
    return [f"{one.label} {one.stop.text}".lstrip() for one in sim.fault_log.stories.stops]


def status(sim, **inputs):
    return Framer(sim).status_text(FrameInputs(**inputs))
