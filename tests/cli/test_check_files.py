"""Tests what `stagger check` says of a node's home, without an agent: its rights as the node's user, and its TOML files."""
import json
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

from tests.support.net import STAGGER

USER = 61234
FILES = {"config/config.toml": 'moniker = "a"\n', "config/app.toml": "halt-height = 0\n", "config/genesis.json": "{}", "config/node_key.json": "{}",
         "config/priv_validator_key.json": "{}", "data/priv_validator_state.json": "{}", "data/state.db/LOCK": "", "data/state.db/000001.ldb": "",
         "data/cs.wal/wal": ""}
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can be two users")


@pytest.fixture(name="home")
def make_home():
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        folder.chmod(0o755)
        home = folder / "node's home"
        for file, text in FILES.items():
            (home / file).parent.mkdir(0o700, parents=True, exist_ok=True)
            (home / file).write_text(text)
            (home / file).chmod(0o600)
        for path in [home, *home.rglob("*")] if os.geteuid() == 0 else []:
            os.chown(path, USER, USER)
        (folder / "agent.conf").write_text(f"[chain]\nkind = cosmos\nnode = http://127.0.0.1:9\n[process]\nhome = {home}\n")
        yield home


def check(home, topic, program=STAGGER, **how):
    done = subprocess.run([program, "check", "--json", "--config", home.parent / "agent.conf"], capture_output=True, text=True, check=False, **how)
    return next(f"{line['result']} {line['text']}" for line in json.loads(done.stdout)["checks"] if line["topic"] == topic)


@needs_root
@pytest.mark.parametrize("name", ["config/priv_validator_key.json", "config/app.toml", "config/node_key.json", "data/priv_validator_state.json", "config",
                                  "data", "data/state.db", "data/state.db/LOCK", "data/state.db/000001.ldb", "data/cs.wal/wal"])
@pytest.mark.parametrize("owner", [0, USER])
def test_a_closed_file_is_named_and_its_remedy_opens_it(home, name, owner):
    os.chown(home / name, owner, owner)
    (home / name).chmod(0)
    line = check(home, "files")
    assert line.startswith("FAILED") and f"{name} (Permission denied)" in line
    subprocess.run(["sh", "-c", re.search("`(.*)`", line)[1]], check=True)
    assert check(home, "files").startswith("ok")


@needs_root
def test_root_is_not_advised_to_give_away_what_a_link_points_to(home):
    secret = home.parent / "secret"
    secret.touch(0o600)
    (home / "config/node_key.json").unlink()
    (home / "config/node_key.json").symlink_to(secret)
    assert re.match("FAILED .*`ls -ld ", check(home, "files"))


@needs_root
def test_without_root_only_the_nodes_user_can_try(home):
    program = shutil.copy(STAGGER, home.parent)
    for topic in ("files", "toml"):
        assert check(home, topic, program, user=USER + 1, group=USER + 1, extra_groups=[], cwd="/").startswith("unknown not checked")
        assert check(home, topic, program, user=USER, group=USER, extra_groups=[], cwd="/").startswith("ok")


def test_only_what_the_node_needs_counts(home):
    (home / "data/notes").touch(0)
    (home / "config/node_key.json").unlink()
    assert check(home, "files").startswith("ok")
    (home / "data/priv_validator_state.json").unlink()
    assert re.match("FAILED .*missing.*priv_validator_state.json", check(home, "files"))


@pytest.mark.parametrize(("name", "text", "expected"), [
    ("app.toml", b'a = "b"\r\n[c]\r\n', "ok"), ("app.toml", b"\xef\xbb\xbfa = 1\n", "warning .*byte order mark"),
    ("config.toml", b"\nladdr = tcp://0.0.0.0:26657\n", "FAILED .*config.toml', line 2: .*needs quotation marks"),
    ("client.toml", b"a = b\n", "warning .*client.toml")])
def test_the_syntax(home, name, text, expected):
    (home / "config" / name).write_bytes(text)
    assert re.match(expected, check(home, "toml"))


def test_double_sign_check_height_is_noted_with_any_driver(home):
    (home / "config/config.toml").write_text("[consensus]\ndouble_sign_check_height = 5\n")
    with (home.parent / "agent.conf").open("a") as file:
        file.write("[runtime]\ndriver = command\n[command]\nstop = true\nstart = true\n")
    assert "set it to 0 before an upgrade by height" in check(home, "upgrade")
