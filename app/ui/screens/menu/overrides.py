"""The values that the user typed into the parameter form, kept for each launcher while the menu is open."""

from collections.abc import Mapping

from app.runs.live.seed_spec import SEED
from app.ui.screens.menu.launchers import UNCHANGED, Launcher, Overrides
from engine.base.errors import SwarmscopeError
from engine.declarations.params import read_value, specs


class OverrideStore:
    """Holds the text of each changed field, valid or not, so that reopening the form shows it again."""

    def __init__(self) -> None:
        self._texts: dict[str, Mapping[str, str]] = {}

    def texts(self, launcher: Launcher) -> Mapping[str, str]:
        return self._texts.get(launcher.key, {})

    def set_texts(self, launcher: Launcher, texts: Mapping[str, str]) -> None:
        self._texts[launcher.key] = texts

    def read(self, launcher: Launcher) -> Overrides | None:
        """Return the launcher's overrides, or None if one of the values is invalid."""
        params = dict(self.texts(launcher))
        if not params:
            return UNCHANGED
        seed = params.pop(SEED.name, "")
        try:
            for spec in specs(launcher.kind.Params):
                if spec.name in params:
                    read_value(spec, params[spec.name])
            return Overrides(params, read_value(SEED, seed) if seed else None)
        except SwarmscopeError:
            return None
