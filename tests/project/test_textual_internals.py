"""Textual's private names are used in a few known modules, and the installed version still has each of them."""

import ast
import inspect
import re
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import NamedTuple

import pytest
import textual

from app.base.system.platforms import IS_WINDOWS
from tests.support.paths import ROOT

DRIVER = "textual.drivers.windows_driver:WindowsDriver" if IS_WINDOWS else "textual.drivers.linux_driver:LinuxDriver"
OTHER_SYSTEMS_DRIVER = "app/ui/terminal/posix_driver.py" if IS_WINDOWS else "app/ui/terminal/windows_driver.py"
APP = "textual.app:App"
SCREEN = "textual.screen:Screen"
WIDGET = "textual.widget:Widget"


class Use(NamedTuple):
    """Private names, by the Textual class that defines them, and the fault that they fix or their measured gain."""

    names: dict[str, list[str]]
    reason: str


USES = {
    "app/ui/textual_internals.py": [
        Use(
            {APP: ["_dispatch_message", "_handle_exception", "_register_child"], WIDGET: ["_dispatch_message"]},
            "An exception in any widget would end the application and lose the run (test_error_guards.py).",
        ),
        Use(
            {APP: ["_start_widget"]},
            "An exception in a scroll bar would stop it for good (test_error_guards.py).",
        ),
        Use(
            {APP: ["_fatal_error"]},
            "A failed start would print hundreds of lines of local variables (test_error_guards.py).",
        ),
        Use(
            {WIDGET: ["_render_markup"], "textual.widgets:OptionList": ["_markup"]},
            "Brackets in a user's text would be read as markup, or raise an exception (test_plaintext.py).",
        ),
        Use(
            {APP: ["_check_bindings"]},
            "A page key would raise an exception in a list without height (test_error_guards.py).",
        ),
        Use(
            {SCREEN: ["_binding_chain"]},
            "The palette would list only one of the actions that have lost their keys (test_settings.py).",
        ),
        Use(
            {SCREEN: ["_compositor"]},
            "GIF and asciicast exports need the cells of the screen, and Textual exports only SVG (test_images.py).",
        ),
        Use(
            {
                SCREEN: ["_callbacks"],
                WIDGET: [
                    "_layout_required",
                    "_message_queue",
                    "_next_callbacks",
                    "_refresh_styles_required",
                    "_scroll_required",
                ],
            },
            "An exported animation would take a third longer, to wake every widget for each frame (test_images.py).",
        ),
        Use(
            {SCREEN: ["_select_state", "_selecting"]},
            "A drag would mark text across neighbouring panes (test_clipboard.py).",
        ),
        Use(
            {SCREEN: ["_watch__select_state"]},
            "A click would repaint the whole screen, and take 22% more function calls.",
        ),
        Use(
            {SCREEN: ["_on_timer_update"]},
            "While a run plays, a typed character would appear after 17 ms on average, instead of 11 ms.",
        ),
    ],
    "app/entry/serve/process.py": [
        Use(
            {"textual_serve.app_service:AppService": ["_process"]},
            "A visitor's process would inherit the server's environment and directory (test_sandbox.py).",
        ),
    ],
    "app/ui/terminal/driver.py": [
        Use(
            {DRIVER: ["_writer_thread"], "textual.drivers._writer_thread:WriterThread": ["_queue"]},
            "Frames would pile up for a slow terminal, and delay the effect of each key (test_driver.py).",
        ),
    ],
    "app/ui/terminal/parser.py": [
        Use(
            {"textual._xterm_parser:XTermParser": []},
            "Textual's parser, which has no public name, would raise an exception on some input (test_parser.py).",
        ),
    ],
    "app/ui/terminal/posix_driver.py": [
        Use(
            {"textual.drivers.linux_driver:LinuxDriver": ["_file"]},
            "The screen would be drawn on standard error, even if that is redirected (test_terminal.py).",
        ),
    ],
    "widgets/kit/drawing.py": [
        Use(
            {"textual.dom:DOMNode": ["_attach", "_component_styles"]},
            "Opening a run would take 70% more function calls, to look up every ink of every pane.",
        ),
    ],
}
"""The uses of private names in each module. A use must fix a fault, or gain 5% in something that users wait for."""
PRIVATE = re.compile(r"_[a-z]\w*")
DEFINITION = re.compile(r"(?:def |self\.)(_[a-z]\w*)(?:\(|: | = )")


def listed_names(file):
    """Return the pairs of a class's location and its private names that are listed for `file`."""
    return [pair for use in USES[file] for pair in use.names.items()]


@cache
def defined_by(owner):
    """Return the private names that Textual defines in a class and its bases."""
    names = set()
    for base in owner.__mro__:
        if base.__module__.startswith("textual"):
            names |= set(vars(base)) | assigned_in(base)
    return set(filter(PRIVATE.fullmatch, names))


@cache
def assigned_in(textual_class):
    return set(re.findall(r"self\.(_[a-z]\w*)(?:: | = )", inspect.getsource(textual_class)))


@cache
def all_private_names():
    sources = [path.read_text(encoding="utf-8") for path in Path(textual.__file__).parent.rglob("*.py")]
    return {name for source in sources for name in DEFINITION.findall(source)} - {"_replace"}  # of every named tuple


def private_uses(path):
    """Return the private names and modules of Textual that a module imports, accesses or overrides."""
    tree = ast.parse(path.read_text(encoding="utf-8"))
    module = import_module(".".join(path.relative_to(ROOT).with_suffix("").parts))
    uses = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and node.module.startswith("textual"):
            uses |= {alias.name for alias in node.names if alias.name.startswith("_")}
            if "._" in node.module:
                uses.add(node.module)
        elif isinstance(node, ast.Attribute) and node.attr.startswith("_") and ast.unparse(node.value) != "self":
            uses |= {node.attr} & all_private_names()
    for node in tree.body:
        if isinstance(node, ast.ClassDef):
            inherited = defined_by(getattr(module, node.name))
            for member in ast.walk(node):
                uses |= {getattr(member, "attr", None), getattr(member, "name", None)} & inherited
    return uses


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("file", sorted(USES.keys() - {OTHER_SYSTEMS_DRIVER}))
def test_textual_has_each_private_name(file):
    missing = []
    for location, names in listed_names(file):
        module_name, _, class_name = location.partition(":")
        owner = getattr(import_module(module_name), class_name)
        missing += [f"{location}.{name}" for name in names if name not in defined_by(owner)]
    assert not missing


@pytest.mark.integration
def test_no_other_private_name_is_used():
    """This also finds a method or an attribute of ours that shadows one of Textual's by accident."""
    unlisted = {}
    for path in [*(ROOT / "app").rglob("*.py"), *(ROOT / "widgets").rglob("*.py")]:
        if path.stem == "__main__" or not re.search(r"textual|widgets|screens", path.read_text(encoding="utf-8")):
            continue
        file = path.relative_to(ROOT).as_posix()
        uses = set() if file == OTHER_SYSTEMS_DRIVER else private_uses(path)
        if file in USES:  # a private module that disappears fails at import
            listed = {name for _, names in listed_names(file) for name in names}
            uses = {name for name in uses - listed if not name.startswith("textual.")}
        if uses:
            unlisted[file] = uses
    assert unlisted == {}, "move these uses to app/ui/textual_internals.py and list them above, or rename them"
