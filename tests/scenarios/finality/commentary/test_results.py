"""The table with which `run finality` compares the sides."""

from pathlib import Path

import pytest

from app.entry.commandline.cli import main

pytestmark = pytest.mark.integration


def table(capsys: pytest.CaptureFixture[str], *options: str) -> dict[str, list[str]]:
    assert main(["run", "finality", "--preset", "demo", "--until", "80", *options]) == 0
    rows = [line.replace(" s", "").split() for line in capsys.readouterr().out.splitlines()[-3:]]
    return {side: cells for side, *cells in rows}


def test_without_a_fault_pbft_settles_first(capsys: pytest.CaptureFixture[str]) -> None:
    rows = table(capsys)
    medians = {side: float(cells[0].removeprefix(">")) for side, cells in rows.items()}
    assert medians["PBFT"] < 1 < min(medians["PoW"], medians["Hybrid"])
    assert len({int(settled) + int(waiting) for _, _, settled, waiting in rows.values()}) == 1


def test_a_side_without_a_quorum_has_only_lower_bounds(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    (tmp_path / "split.txt").write_text("partition node-1,node-2 | *", encoding="utf-8")
    rows = table(capsys, "--script", str(tmp_path / "split.txt"))
    assert [rows["PBFT"][0][0], rows["PBFT"][2]] == [">", "0"]
    assert int(rows["PoW"][2]) > 0


@pytest.mark.parametrize(("other", "is_named"), [("pow", True), ("voting", False)])
@pytest.mark.uses()
def test_profile_points_to_finality(capsys: pytest.CaptureFixture[str], other: str, is_named: bool) -> None:
    assert main(["profile", other, "pbft"]) == 2
    assert ("run finality" in capsys.readouterr().err) == is_named
