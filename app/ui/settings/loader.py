"""Applies the user's settings and themes to the application."""

import os
from typing import Any

from textual.app import App
from textual.theme import Theme

from app.base.config.settings_file import settings_file
from app.base.config.tomlfile import suggest_fix
from app.base.storage.files import FileError
from app.ui.bindings.actions import UNBOUND
from app.ui.settings.settings import Settings, read_settings, save_theme
from app.ui.settings.themes import THEMES_FOLDER, user_themes

MAX_WARNINGS_SHOWN = 3


class SettingsLoader:
    """Applies the user's files, or `fixed_settings` if there are any. With those, no file is read or written."""

    def __init__(self, app: App[Any], fixed_settings: Settings | None) -> None:
        self._app = app
        self._fixed_settings = fixed_settings
        self._saved_theme = app.theme
        self.warnings: list[str] = []
        """The problems in the settings and theme files."""

    def load(self) -> Settings:
        """Apply the key bindings and the theme, show the first warnings, and return the settings."""
        settings = read_settings() if self._fixed_settings is None else self._fixed_settings
        self.warnings += settings.warnings
        if settings.keys:
            self._app.set_keymap({action_id: keys or UNBOUND for action_id, keys in settings.keys.items()})
        self._apply_theme(settings)
        if self.warnings:
            self._show_warnings()
        return settings

    def _apply_theme(self, settings: Settings) -> None:
        app = self._app
        if self._fixed_settings is None:
            themes, warnings = user_themes(settings_file().parent / THEMES_FOLDER)
            self.warnings += warnings
            for theme in themes:
                app.register_theme(theme)
        if settings.theme in app.available_themes:
            app.theme = settings.theme
        elif settings.theme:
            fix = suggest_fix(settings.theme, app.available_themes, 'press ctrl+p and type "theme" to list the themes')
            location = settings.theme_location or settings_file()
            self.warnings.append(f"{location}: unknown theme {settings.theme!r}; {fix}")
        if self._fixed_settings is None:
            self._saved_theme = app.theme
            app.theme_changed_signal.subscribe(app, self._save_theme)

    def _save_theme(self, theme: Theme) -> None:
        """Save a theme that the user chose. The signal also fires for the theme that the application starts with."""
        if theme.name == self._saved_theme:
            return
        try:
            save_theme(theme.name)
        except FileError as error:
            self._app.notify(str(error), title="Theme not saved", severity="warning", timeout=10)
        else:
            self._saved_theme = theme.name

    def _show_warnings(self) -> None:
        folder = f"{settings_file().parent}{os.sep}"
        lines = [warning.removeprefix(folder) for warning in self.warnings[:MAX_WARNINGS_SHOWN]]
        if hidden := len(self.warnings) - len(lines):
            lines.append(f"And {hidden} more, listed when you quit.")
        self._app.notify("\n".join(lines), title="Warnings about your settings", severity="warning", timeout=10)
