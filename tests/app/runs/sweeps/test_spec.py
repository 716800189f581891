from pathlib import Path

import pytest

from app.base.storage.files import FileError
from app.runs.sweeps.spec import SweepSpec, read_spec


def test_a_definition_is_read_as_it_was_written(tmp_path: Path) -> None:
    text = 'a "b" \x1b\x7f\n\U000e0001 ü'
    params = {"a.b": [1, 1e-7, True, text], "name": text}
    spec = SweepSpec("gossip", until=1.5, script=text, seed=2**64 - 1, params=params, inputs={"my file.csv": "00"})
    (tmp_path / "sweep.toml").write_bytes(spec.as_toml())
    assert read_spec(tmp_path / "sweep.toml") == spec


def test_a_file_name_that_is_not_utf_8_is_refused() -> None:
    with pytest.raises(FileError, match="not UTF-8; rename the input file"):
        SweepSpec("scaling", inputs={"t\udcff.csv": "00"}).as_toml()
