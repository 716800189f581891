"""The schema registry, which stores the versions of the commands' schema."""

from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.compatibility import incompatibility
from scenarios.streams.protocol.config import Config
from scenarios.streams.protocol.messages import RegisterSchema, SchemaRequest, SchemaResponse, SchemaVerdict

FIRST_VERSION = 1


class Registry(Agent):
    """Accepts a new schema only if it is compatible with the latest version."""

    durable = ("versions", "verdict")
    display = AgentDisplay(
        Field("latestVersion", "the newest registered schema", lambda agent: agent.latest),
        Field("versions", "the registered schemas", count=True),
        Field("compatibility", "the check that a new schema must pass", "_config.params.compatibility"),
        Field("proposals", "the schemas proposed so far", "verdict.number"),
        Field("lastAccepted", "whether the last proposal passed", lambda agent: agent.verdict.version is not None),
    )

    def __init__(self, config: Config) -> None:
        self._config = config
        self.versions = {FIRST_VERSION: config.schema}
        self.verdict = SchemaVerdict(0, FIRST_VERSION)  # on the latest proposal, whose request may be repeated

    @property
    def latest(self) -> int:
        """The highest version."""
        return len(self.versions)

    def on_register_schema(self, sender: int, request: RegisterSchema) -> None:
        if request.number > self.verdict.number:
            self.verdict = SchemaVerdict(request.number, self.register(request.schema))
        self.ctx.send(sender, self.verdict)

    def register(self, schema: str) -> int | None:
        """Return the version of `schema`, or None if it is incompatible. A known schema keeps its version."""
        for version, known in self.versions.items():
            if known == schema:
                self.ctx.note(notes.SchemaKnown(version))
                return version
        compatibility = self._config.params.compatibility
        if reason := incompatibility(self.versions[self.latest], schema, compatibility):
            self.ctx.note(notes.SchemaRejected(compatibility, reason))
            return None
        self.versions[self.latest + 1] = schema
        self.ctx.note(notes.SchemaAccepted(compatibility, self.latest))
        return self.latest

    def on_schema_request(self, sender: int, request: SchemaRequest) -> None:
        if request.version in self.versions:
            self.ctx.send(sender, SchemaResponse(request.version, self.versions[request.version]))
