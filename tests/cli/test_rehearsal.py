"""Tests how `stagger upgrade rehearse` judges an export, with scripts in place of the binaries.

pytest tests/cli/test_rehearsal.py
"""

import json
import re
import subprocess
from pathlib import Path

import pytest

from tests.support.net import STAGGER

EXPORT = json.dumps(
    {
        "chain_id": "a-1",
        "genesis_time": "2026-01-02T03:04:05Z",
        "initial_height": "5",
        "app_state": {"bank": {}},
    }
)
PANIC = 'echo "panic: assignment to entry in nil map" >&2; exit 2'


def rehearse(home: Path, export: str) -> tuple[str, str, int]:
    """Returns the export's state and text, and how often the old binary has run it."""
    for folder in ("config", "data/application.db"):
        (home / folder).mkdir(parents=True, exist_ok=True)
    for version in ("genesis", "upgrades/v2"):
        binary = home / "cosmovisor" / version / "bin/noded"
        binary.parent.mkdir(parents=True)
        binary.write_text(
            f'#!/bin/sh\n[ "$1" = export ] || exit 1\necho >>{home}/runs\n'
            f"runs=$(wc -l <{home}/runs)\n{export}\n"
        )
        binary.chmod(0o700)
    words = ["--name=v2", f"--process-home={home}", "--process-name=noded"]
    done = subprocess.run(
        [STAGGER, "upgrade", "rehearse", *words], capture_output=True, text=True, check=False
    )
    assert done.returncode == 4, done
    assert re.findall(r"(?m)^(.*?) +running$", done.stdout) == ["export", "new version", "return"]
    assert not (home / "data-rehearsal").exists()
    state, text = re.findall(r"(?m)^export +(.*?) +\d+\.\d s  (.*)", done.stdout)[0]
    return state, text, len((home / "runs").read_text())


@pytest.mark.parametrize(
    ("export", "state", "words", "runs"),
    [
        (PANIC, "failed", "nil map", 2),
        ("exit 1", "failed", "export failed", 2),
        ("kill -SEGV $$", "failed", "export failed", 2),
        ("echo nothing", "failed", "not a state", 2),
        ('echo "panic: run \\`rm -r /\\`"; exit 2', "failed", "run 'rm -r /'", 2),
        (f"[ $runs = 1 ] && {{ {PANIC}; }}; echo '{EXPORT}'", "passed", "exports", 2),
        (f"[ $runs = 1 ] && {{ {PANIC}; }}; kill -KILL $$", "not tried", "killed", 2),
        ("kill -KILL $$", "not tried", "killed", 1),
        ("exit 137", "not tried", "killed", 1),
        ("echo 'Error: write: No space left on device'; exit 1", "not tried", "space", 1),
        ("echo 'fatal error: runtime: out of memory'; exit 2", "not tried", "memory", 1),
        ("echo 'panic: LevelDB: manifest corrupted'; exit 2", "not tried", "no copy", 5),
    ],
)
def test_only_a_repeated_crash_or_refusal_fails(
    tmp_path: Path, export: str, state: str, words: str, runs: int
) -> None:
    result = rehearse(tmp_path, export)
    assert (result[0], result[2]) == (state, runs) and words in result[1], result


def test_the_export_gets_no_key_setting_or_path(tmp_path: Path) -> None:
    home, disk = tmp_path / "home", tmp_path / "disk"
    files = {
        home / "config/config.toml": 'priv_validator_key_file = "data/mine/signer.json"\n',
        home / "config/genesis.json": "{}",
        home / "data/mine/signer.json": "",
        home / "data/priv_validator_state.json": "",
        home / "data/priv_validator_state.json.old": "",
        home / "data/state.db/CURRENT": "",
        disk / "CURRENT": "",
    }
    for path, text in files.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    (home / "data/application.db").symlink_to(disk)
    rehearse(home, f"find \"$3\" ! -type d -printf '%y %P\\n' >{tmp_path}/seen; echo '{EXPORT}'")
    assert set((tmp_path / "seen").read_text().splitlines()) == {
        "f config/genesis.json",
        "f data/application.db/CURRENT",
    }
