"""Read a link. It is untrusted input, so it may name a known scenario, but neither code nor a file."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING, Any
from urllib.parse import parse_qsl, unquote

from msgspec.structs import replace

from app.base.storage.link_address import LINK_LABEL, MAX_LINK_CHARACTERS, VERSION, LinkError, unpack
from app.base.system.platforms import IS_BROWSER, program_command
from app.runs.exercises.lookup import load_experiment
from app.runs.live.session import NormalCaseStart, Replay, Session, experiment_session
from engine.base.commands.selection import suggest
from engine.base.errors import ParameterError
from engine.base.numbers import read_seed
from engine.declarations.params import all_file_parameters, find_spec, match_name, read_params, specs
from scenarios.inputs.access import refusing_all_files
from scenarios.old_values import within_limits
from scenarios.presets import DEMO, find_experiment, with_preset
from scenarios.registry import SCENARIOS, canonical_name, find

if TYPE_CHECKING:
    from engine.declarations.decorators import Experiment
    from engine.declarations.scenario import Scenario

_NORMAL_CASE = re.compile(r"how=([0-9]{1,18}),([0-9]{1,18})(?:,([0-9]{1,9}))?")


def read_link(link: str, own_scenarios: Mapping[str, str] = {}, exercises: Collection[str] = ()) -> Session:
    """Return the session that `link` describes. Only its fragment is read. Raises SwarmscopeError.

    `own_scenarios` maps the name of each scenario that a site adds to the built-in ones to its file. `exercises` are
    the site's exercise files, which a link names in place of a scenario's tutorial.
    """
    if len(link) > MAX_LINK_CHARACTERS:
        raise LinkError(f"the link has {len(link):,} characters, and the limit is {MAX_LINK_CHARACTERS:,}")
    path, _, query = link.partition("#")[2].strip().partition("?")
    _, has_run, run = path.partition("/")
    name = scenario_in_link(link)
    known = {**own_scenarios, **{built_in: built_in for built_in in SCENARIOS}}
    if not name:
        raise LinkError("the link names no scenario; it needs a part such as #gossip at its end")
    if name not in known and name.partition("-")[0] in ("node", "watch"):
        command = f"{program_command()} {name.partition('-')[0]}"
        raise LinkError(f"a link cannot start real programs. In a terminal, run: {command}")
    if name not in known:
        own = "; a scenario that is not built in opens only on the site that includes it"
        own += "" if IS_BROWSER else ", or with --scenario FILE"
        hint = own if has_run else suggest(name, known) or own  # a link with a run was not typed
        raise LinkError(f"there is no scenario {name[:40]!r}{hint}")
    kind = find(known[name])
    named = {file: load_experiment(kind, file) for file in exercises if ("tutorial", file) in parse_qsl(query)}
    with refusing_all_files():
        if has_run:
            session = _read_run(known[name], kind, name, run, query)
        else:
            session = _read_values(known[name], kind, query, named)
        if files := all_file_parameters(read_params(kind.Params, session.params, kind.name)):
            raise LinkError(f"the link names a file for {files[0]}, which a link may not do; ask for a recording")
    return session


def scenario_in_link(link: str) -> str:
    """Return the name of the scenario that `link` names, or "" if it names none."""
    path = link.partition("#")[2].strip().partition("?")[0]
    return canonical_name(unquote(path.partition("/")[0]))


def _read_run(scenario: str, kind: type[Scenario], name: str, text: str, query: str) -> Session:
    """Return the session for `VERSION/DATA`, which holds a recording of the scenario that links call `name`."""
    from app.runs.recordings.old_definitions import migrate_definition
    from app.runs.recordings.old_values import migrate_values
    from app.runs.recordings.reader import parse_recording

    def find_scenario(_file: str, recorded_name: str, _source: str) -> tuple[type[Scenario], str]:
        if recorded_name != name:
            raise LinkError(f"the link names {name}, but holds a run of {recorded_name[:40]!r}; copy it again")
        return kind, scenario

    version, has_data, data = text.partition("/")
    if has_data and version != str(VERSION):
        raise LinkError(
            f"the link has version {version[:20]!r}, but this release reads version {VERSION}; upgrade Swarmscope"
        )
    recording = parse_recording(unpack("".join(unquote(data).split())), LINK_LABEL, find_scenario)
    if not recording.whole or len(recording.branches) > 1 or recording.inputs or recording.attachments:
        raise LinkError("the link is invalid: it must hold one complete branch and no file; ask for a new link")
    recording = recording._replace(source="", found="", tutorial="")  # Without a source, the run is always checked.
    recording = migrate_values(migrate_definition(recording))
    story = _NORMAL_CASE.match(query)
    start = NormalCaseStart(*[int(number) for number in story.groups() if number]) if story else None
    replay = Replay(recording, opens_at_end=True, normal_case=start)
    return Session(scenario, recording.params, recording.seed, paused=True, replay=replay)


def _read_values(scenario: str, kind: type[Scenario], query: str, exercises: Mapping[str, Experiment]) -> Session:
    """Return the session for `NAME=VALUE&…`. The values change the demo, or the named preset or experiment."""
    values = _parse_query(query, kind)
    seed = read_seed(values.pop("seed")) if "seed" in values else None
    preset = values.pop("preset", None)
    tutorial_name = values.pop("tutorial", None)
    has_own_parameter = any(spec.name == "experiment" for spec in specs(kind.Params))
    experiment_name = None if has_own_parameter else values.pop("experiment", None)
    if tutorial_name is not None and experiment_name is not None:
        raise ParameterError("the link names both a tutorial and an experiment; remove one")
    params: dict[str, Any] = {find_spec(kind.Params, name, kind.name).name: value for name, value in values.items()}
    name = experiment_name if tutorial_name is None else tutorial_name
    if name is None:
        params, notice = within_limits(kind, with_preset(kind, preset or DEMO, params))
        return Session(scenario, params, seed, notice=notice)
    experiment = exercises.get(name) or find_experiment(kind, name, must_be_tutorial=tutorial_name is not None)
    params, notice = within_limits(kind, with_preset(kind, preset, {**experiment.params, **params}))
    return replace(experiment_session(scenario, kind, experiment, params, seed), notice=notice)


def _parse_query(query: str, kind: type[Scenario]) -> dict[str, str]:
    known = ["seed", "preset", "tutorial", "experiment", *(spec.name for spec in specs(kind.Params))]
    values: dict[str, str] = {}
    for written, value in parse_qsl(query, keep_blank_values=True):
        name = match_name(written, known) or written
        if values.setdefault(name, value) != value:
            raise ParameterError(f"the link sets {name[:40]!r} twice; remove one")
    return values
