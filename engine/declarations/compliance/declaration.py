"""The declaration of a protocol: its message kinds, who sends them to whom, which answer which, and its versions.

    protocol_spec = ProtocolSpec(
        "Two-phase commit",
        Sends("coordinator", "participant", Prepare, Decision),
        Reply(Vote, to=Prepare, key="transaction"),
    )

The fields of a kind come from its class, and a route is a pair of sender and receiver roles. A reply that is in no
`Sends` rule takes the routes of its requests in reverse.
"""

from collections.abc import Iterator
from itertools import product

from engine.base.errors import ScenarioError

FIRST_VERSION = 1


class Sends:
    """Allows the roles `senders` to send messages of the classes `kinds` to the roles `receivers`.

    Several roles are separated by spaces, or given as a tuple. A class does not include its subclasses.

    For a `Wrapped` message, list the wrapper and the classes of its content.
    """

    def __init__(self, senders: str | tuple[str, ...], receivers: str | tuple[str, ...], *kinds: type) -> None:
        self.senders = _role_names(senders)
        self.receivers = _role_names(receivers)
        self.kinds = _message_classes(kinds)


class Reply:
    """Declares that messages of the classes `kinds` are sent only to an agent that has sent one of the requests `to`.

    `key` names a field that a reply copies from its request. Set `deferred` if a reply can be sent later than in the
    handler of its request.

    These classes need no `Sends` rule.
    """

    def __init__(self, *kinds: type, to: type | tuple[type, ...], key: str = "", deferred: bool = False) -> None:
        self.kinds = _message_classes(kinds)
        self.requests = _message_classes(to if isinstance(to, tuple) else (to,))
        self.key = key
        self.deferred = deferred
        for kind in (*self.kinds, *self.requests):
            if key and not (hasattr(kind, key) or key in getattr(kind, "__dataclass_fields__", ())):
                raise ScenarioError(f"a Reply has key={key!r}, but {kind.__name__} has no such field")


class Change:
    """A message kind that `version` of the protocol introduces. It takes the routes and replies of the kind `replaces`.

    Agents on earlier versions can read it only if it is `compatible`.

        Change(2, VoteV2, "a vote gives its reason", replaces=Vote, compatible=True)

    A change enables the `upgrade` command. Agents read their version from `ctx.protocol_version`, and must themselves
    drop what they cannot read.
    """

    def __init__(self, version: int, kind: type, help: str, *, compatible: bool, replaces: type | None = None) -> None:
        if type(version) is not int or version <= FIRST_VERSION:
            raise ScenarioError(f"a Change has the version {version!r}; it must be a whole number, 2 or more")
        self.version = version
        (self.kind,) = _message_classes((kind,))
        self.help = help
        self.compatible = compatible
        self.replaces = replaces


class ProtocolSpec:
    """The declaration of a protocol: its name, followed by any number of `Sends`, `Reply` and `Change` rules.

    Raises ScenarioError if a rule refers to a message kind that has no route.

    The fields and their types come from the message classes.
    """

    def __init__(self, name: str, *rules: Sends | Reply | Change) -> None:
        for rule in rules:
            if not isinstance(rule, (Sends, Reply, Change)):
                raise ScenarioError(f"{rule!r:.60} is not a rule of a protocol; use Sends, Reply or Change")
        self.name = name
        self.rules = rules
        self.changes = {rule.kind: rule for rule in rules if isinstance(rule, Change)}
        self.replies = tuple([self._with_new_kinds(rule) for rule in rules if isinstance(rule, Reply)])
        self.routes: dict[type, dict[tuple[str, str], None]] = {}
        """The (sender, receiver) roles that each message class may have, in the order of declaration."""
        self._collect_routes()

    @property
    def latest_version(self) -> int:
        """The highest version. Every agent starts on version 1."""
        return max([change.version for change in self.changes.values()], default=FIRST_VERSION)

    @property
    def roles(self) -> tuple[str, ...]:
        """The roles that send or receive a message."""
        return tuple(dict.fromkeys([role for pairs in self.routes.values() for pair in pairs for role in pair]))

    def reply_rule(self, kind: type) -> Reply | None:
        """Return the rule that declares `kind` as a reply, or None if agents may send it unprompted."""
        return next((reply for reply in self.replies if kind in reply.kinds), None)

    def version_to_read(self, kind: type) -> int:
        """Return the lowest version that can read messages of the class `kind`."""
        change = self.changes.get(kind)
        return FIRST_VERSION if change is None or change.compatible else change.version

    def extended(self, name: str, *rules: Sends | Reply | Change) -> ProtocolSpec:
        """Return a protocol called `name` with this one's rules and `rules`."""
        return ProtocolSpec(name, *self.rules, *rules)

    def with_roles(self, **renamed: str) -> ProtocolSpec:
        """Return this protocol with other role names, as in `with_roles(replica="node")`."""

        def rename(roles: tuple[str, ...]) -> tuple[str, ...]:
            return tuple([renamed.get(role, role) for role in roles])

        rules = [
            Sends(rename(rule.senders), rename(rule.receivers), *rule.kinds) if isinstance(rule, Sends) else rule
            for rule in self.rules
        ]
        return ProtocolSpec(self.name, *rules)

    def _collect_routes(self) -> None:
        for route in self.rules:
            if isinstance(route, Sends):
                for kind in self._and_replacements(route.kinds):
                    self.routes.setdefault(kind, {}).update(dict.fromkeys(product(route.senders, route.receivers)))
        for reply in self.replies:
            backwards = [(receiver, sender) for kind in reply.requests for sender, receiver in self._routes_of(kind)]
            for kind in reply.kinds:
                if self.reply_rule(kind) is not reply:
                    raise ScenarioError(f"{self.name}: {kind.__name__} is in two Reply rules; merge them")
                self.routes.setdefault(kind, dict.fromkeys(backwards))
        for kind in self.changes:
            self._routes_of(kind)

    def _routes_of(self, kind: type) -> dict[tuple[str, str], None]:
        if kind not in self.routes:
            raise ScenarioError(f"{self.name}: no role sends {kind.__name__}; add it to a Sends rule")
        return self.routes[kind]

    def _with_new_kinds(self, reply: Reply) -> Reply:
        requests = tuple(self._and_replacements(reply.requests))
        return Reply(*self._and_replacements(reply.kinds), to=requests, key=reply.key, deferred=reply.deferred)

    def _and_replacements(self, kinds: tuple[type, ...]) -> Iterator[type]:
        """Yield each of `kinds`, followed by the kinds that replace it in later versions."""
        for kind in kinds:
            yield kind
            yield from self._and_replacements(tuple([new for new, one in self.changes.items() if one.replaces is kind]))


def _role_names(roles: str | tuple[str, ...]) -> tuple[str, ...]:
    names = tuple(roles.split()) if isinstance(roles, str) else roles
    if not (isinstance(names, tuple) and names and all(isinstance(name, str) for name in names)):
        raise ScenarioError(f'{roles!r:.60} names no role; write the rule as Sends("client", "server", Request)')
    return names


def _message_classes(kinds: tuple[type, ...]) -> tuple[type, ...]:
    if not kinds or not all(isinstance(kind, type) for kind in kinds):
        raise ScenarioError(f"a protocol rule needs one or more message classes, not {kinds!r:.60}")
    return kinds
