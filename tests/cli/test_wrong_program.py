"""Tests that a typed --file has to be the same program as the node's binary.

pytest tests/cli/test_wrong_program.py
"""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.support.agent_case import CLEAN
from tests.support.net import STAGGER

DONE, FAILED = 0, 4


def make_script(
    name: str = "gaia", version: str = "v2.0.0", more: str = "", server: str = "<appd>"
) -> str:
    """Returns a binary that answers as those of the Cosmos SDK do."""
    lines = f"build_deps:\\n- a@v1\\nname: {name}\\nserver_name: {server}\\nversion: '{version}'\\n"
    return f'#!/bin/sh\n{more}\n[ "$2" = --long ] && printf "{lines}" || echo "{version}"\n'


class WrongProgram(unittest.TestCase):
    def setUp(self) -> None:
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.running = self.home / "cosmovisor/genesis/bin/noded"
        self.placed = self.home / "cosmovisor/upgrades/v2/bin/noded"
        self.running.parent.mkdir(parents=True)
        self.running.write_text(make_script(version="v1.0.0"))
        self.running.chmod(0o755)

    def prepare(self, script: str, *options: str, source: str = "--file") -> int:
        """Returns the exit status, and asserts that the file is in place only after a success."""
        file = self.home / "download"
        file.write_text(script)
        self.placed.unlink(missing_ok=True)
        words = ["upgrade", "prepare", "--name", "v2", source, str(file), *options]
        done = subprocess.run(
            [STAGGER, *words, "--process-home", self.home, "--process-name", "noded"],
            cwd=self.home,
            env=CLEAN,
            capture_output=True,
            check=False,
        )
        self.assertEqual(self.placed.exists(), done.returncode == DONE, done)
        return done.returncode

    def test_a_different_name_or_no_version_is_refused_unless_forced(self) -> None:
        for script in (
            make_script("osmosis"),
            make_script("osmosis", more="exec >&2; echo 'WARNING: a: b'"),
            make_script(version=""),
            "#!/bin/sh\n",
            '#!/bin/sh\necho "$@"\n',
        ):
            with self.subTest(script):
                self.assertEqual(self.prepare(script), FAILED)
                self.assertEqual(self.prepare(script, "--force"), DONE)

    def test_the_same_name_or_none_is_accepted(self) -> None:
        for script in (
            make_script(),
            make_script("'Gaia' \\r"),
            make_script("''", "develop"),
            '#!/bin/sh\n[ -z "$2" ] && echo v2\n',
        ):
            with self.subTest(script):
                self.assertEqual(self.prepare(script), DONE)

    def test_builds_with_one_server_name_can_differ_in_their_name(self) -> None:
        self.running.write_text(make_script("xion", "v1.0.0", server="xiond"))
        self.assertEqual(self.prepare(make_script("xiond", server="xiond")), DONE)
        self.assertEqual(self.prepare(make_script("gaia", server="gaiad")), FAILED)

    def test_nothing_is_asked_that_the_running_binary_does_not_print(self) -> None:
        self.running.write_text(make_script("''", ""))
        self.assertEqual(self.prepare(make_script("osmosis", "")), DONE)
        self.running.write_text("#!/bin/sh\nexit 1\n")
        self.assertEqual(self.prepare("#!/bin/sh\n"), DONE)

    def test_a_download_of_the_agent_is_not_judged(self) -> None:
        options = ("--upgrade-mode", "auto")
        self.assertEqual(self.prepare(make_script("osmosis"), *options, source="--url"), DONE)

    def test_nothing_is_judged_for_a_node_that_has_halted(self) -> None:
        (self.home / "data").mkdir()
        plan = json.dumps({"name": "v2", "height": 100})
        (self.home / "data/upgrade-info.json").write_text(plan)
        self.assertEqual(self.prepare(make_script("osmosis")), DONE)
