"""Types the README's six tasks as they are printed, on the devnet that it sets up."""
import os
import re
import subprocess
from pathlib import Path

from tests.cli.test_docs import find_code_blocks, read_section
from tests.support.net import STAGGER, claim_ports

WHEN_READY = 'until stagger status | grep "in the set and signing"; do sleep 0.3; done'
ENDING = "trap 'kill $!; wait; stagger devnet stop --dir .' EXIT"


def test_the_readme(tmp_path_factory):
    folder = tmp_path_factory.mktemp("six")
    start, = find_code_blocks(read_section("README.md", "### Try them"))
    cells = dict(re.findall(r"(?m)^\| ([a-z ]+) \| (`.*?) \|", read_section("README.md", "## Six tasks")))
    assert list(cells) == ["install", "check", "patch", "undo", "prepare an upgrade", "maintain"]
    check, patch, undo, prepare, pause, unpause = re.findall("`(.*?)`", " ".join(list(cells.values())[1:]))
    lines = [ENDING, start.replace("--detach", f"--detach --base-port {claim_ports()}"), WHEN_READY, check,
             f"{patch} --dry-run", f"{prepare} --dry-run", "test ! -e node/0/cosmovisor/upgrades",
             f"{patch} --wait", "stagger status", f"{undo} --wait", "stagger status", prepare, pause, f"{unpause} --wait"]
    done = subprocess.run(["sh", "-ec", "\n".join(lines)], cwd=folder, env={"PATH": f"{Path(STAGGER).resolve().parent}:{os.environ['PATH']}", "HOME": str(folder)},
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode == 0, done.stdout
    assert re.search(r"(?s)version v2\n.*blocks to catch up.*version genesis\n", done.stdout), done.stdout
    assert not re.search(r"\b(IDLE|JOINING|WAITING|OFFLINE|SYNCING|SETTLING|DONE)\b", done.stdout)
    assert (folder / "mynet/node/0/cosmovisor/upgrades/v3/bin/noded").exists()
