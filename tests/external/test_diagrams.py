"""Mermaid's CLI and PlantUML draw the exported sequence diagrams, and show users' text as it is."""

import json
import os
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.support.exports import HOSTILE_NAMES, HOSTILE_TEXTS, exported, faulty_raft, hostile_run

CHROMIUM_FLAGS = ["--disable-gpu", "--disable-background-networking", "--disable-component-update", "--disable-sync"]


def draw_mermaid(sources: list[str], folder: Path) -> list[Path]:
    """Draw all diagrams from one Markdown file, because starting the browser takes most of the time."""
    flags = [*CHROMIUM_FLAGS, *(["--no-sandbox"] if os.geteuid() == 0 else [])]
    (folder / "browser.json").write_text(json.dumps({"executablePath": shutil.which("chromium"), "args": flags}))
    (folder / "in.md").write_text("".join(f"```mermaid\n{source}```\n" for source in sources), encoding="utf-8")
    subprocess.run(["mmdc", "-q", "-p", "browser.json", "-i", "in.md", "-o", "out.md"], cwd=folder, check=True)
    return [folder / f"out-{number}.svg" for number in range(1, len(sources) + 1)]


def draw_plantuml(sources: list[str], folder: Path) -> list[Path]:
    files = [folder / f"{number}.puml" for number in range(len(sources))]
    for file, source in zip(files, sources, strict=True):
        file.write_text(source, encoding="utf-8")
    subprocess.run(["plantuml", "-charset", "UTF-8", "-tsvg", *files], check=True)
    return [file.with_suffix(".svg") for file in files]


def texts_in(svg: Path) -> list[str]:
    elements = ElementTree.parse(svg).iter("{http://www.w3.org/2000/svg}text")
    return [" ".join("".join(element.itertext()).split()) for element in elements]


@pytest.mark.parametrize(("format_name", "draw"), [("mermaid", draw_mermaid), ("plantuml", draw_plantuml)])
def test_diagrams_are_drawn_with_their_text_unchanged(tmp_path: Path, format_name: str, draw) -> None:
    def source(start, **options) -> str:
        return exported(start, 2, tmp_path, format_name, **options)[0].read_text(encoding="utf-8")

    sources = [
        source(hostile_run),
        source(faulty_raft, since=790_000, until=1_100_000),
        source(faulty_raft, why="s1", until=490_000),
        source(hostile_run, since=1_500_000),
    ]
    hostile, faulty, trace, empty = map(texts_in, draw(sources, tmp_path))

    assert set(HOSTILE_NAMES) <= set(hostile)
    said = sorted(text.partition(" Say text=")[2] for text in hostile if " Say text=" in text)
    assert said == sorted('"' + " ".join(text.split()) + '"' for text in HOSTILE_TEXTS)
    assert "800ms crash s3" in faulty
    for reason in ("lost", "dropped", "blocked by a partition"):
        assert any(text.endswith(f"({reason})") for text in faulty)
    assert any("causes of event" in text for text in trace) and any(" timer " in text for text in trace)
    assert "hostile, seed 1, 1.5s to 2s" in empty
