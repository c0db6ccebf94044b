"""Tests what the removal of the package prints, with its script moved into a folder of the test."""

import os
import subprocess
from pathlib import Path

from tests.support.net import STAGGER

SCRIPT = Path(__file__).parents[2] / "node/package/debian/prerm"
# no agent runs
FILES = {
    "etc/stagger/agent.conf": "[runtime]\ndriver = process\n[agent]\ndir = {root}/agent\n",
    "etc/systemd/system/stagger.service.d/setup.conf": (
        "# Written by `stagger setup`: the agent starts the node, "
        "with what this had of gaiad.service.\n"
    ),
    "stagger": '#!/bin/sh\n[ "$1" = run ] || exit 3\nexec {program} "$@"\n',
}


def test_the_way_back_to_the_old_unit_is_printed(tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text.format(root=tmp_path, program=Path(STAGGER).resolve()))
    (tmp_path / "stagger").chmod(0o755)
    script = SCRIPT.read_text().replace("/etc/", "etc/").replace("/run/", "run/")
    said = subprocess.check_output(
        ["sh", "-c", script, "prerm", "remove"],
        cwd=tmp_path,
        text=True,
        env={"PATH": f"{tmp_path}:{os.environ['PATH']}"},
    )
    assert said.splitlines()[-2:] == [
        "    rm -f etc/systemd/system/gaiad.service.d/stagger.conf",
        "    systemctl enable --now gaiad.service",
    ]
