"""Tests what `stagger check` says of a node's home, without an agent: its rights as the node's
user, and its TOML files."""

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
FILES = {
    "config/config.toml": 'moniker = "a"\n',
    "config/app.toml": "halt-height = 0\n",
    "config/genesis.json": "{}",
    "config/node_key.json": "{}",
    "config/priv_validator_key.json": "{}",
    "data/priv_validator_state.json": "{}",
    "data/state.db/LOCK": "",
    "data/state.db/000001.ldb": "",
    "data/cs.wal/wal": "",
    "data/snapshots/metadata.db/LOCK": "",
    "data/upgrade-info.json": "{}",
    "wasm/wasm/exclusive.lock": "",
    "config/addrbook.json": "{}\r\n",
}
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
        (folder / "agent.conf").write_text(
            f"[chain]\nkind = cosmos\nnode = http://127.0.0.1:9\n[process]\nhome = {home}\n"
        )
        yield home


def check(home, topic, program=STAGGER, **how):
    done = subprocess.run(
        [program, "check", "--json", "--config", home.parent / "agent.conf"],
        capture_output=True,
        text=True,
        check=False,
        **how,
    )
    return next(
        f"{line['result']} {line['text']}"
        for line in json.loads(done.stdout)["checks"]
        if line["topic"] == topic
    )


@needs_root
@pytest.mark.parametrize(
    "name",
    [
        "config/priv_validator_key.json",
        "config/app.toml",
        "config/node_key.json",
        "data/priv_validator_state.json",
        "config",
        "data",
        "data/state.db",
        "data/state.db/LOCK",
        "data/state.db/000001.ldb",
        "data/cs.wal/wal",
        "data/snapshots/metadata.db/LOCK",
    ],
)
@pytest.mark.parametrize("owner", [0, USER])
def test_a_closed_file_is_named_and_its_remedy_opens_it(home, name, owner):
    os.chown(home / name, owner, owner)
    (home / name).chmod(0)
    line = check(home, "files")
    assert line.startswith("FAILED") and f"{name} (Permission denied)" in line
    subprocess.run(["sh", "-c", re.search("`(.*)`", line)[1]], check=True)
    assert check(home, "files").startswith("ok")


@needs_root
@pytest.mark.parametrize(
    "name",
    [
        "data/upgrade-info.json",
        "wasm/wasm",
        "wasm/wasm/exclusive.lock",
        "config/addrbook.json",
        "config/genesis.json",
    ],
)
def test_a_closed_file_that_some_nodes_do_without_is_a_warning(home, name):
    os.chown(home / name, 0, 0)
    (home / name).chmod(0o700)
    line = check(home, "files")
    assert line.startswith("warning") and f"{name} (Permission denied)" in line
    subprocess.run(["sh", "-c", re.search("`(.*)`", line)[1]], check=True)
    assert check(home, "files").startswith("ok")


@needs_root
def test_a_closed_folder_above_the_home_counts_only_without_a_container(home):
    (home.parent / "above").mkdir(0o700)
    moved, folder = home.rename(home.parent / "above/home"), home.parent / "agent"
    folder.mkdir(0o700)
    os.chown(folder, USER, USER)
    for driver, expected in (("none", "ok"), ("process", "warning .*a folder above it is closed")):
        (home.parent / "agent.conf").write_text(
            f"[chain]\nkind = cosmos\nnode = http://127.0.0.1:9\n[process]\nhome = {moved}\n"
            f"[agent]\ndir = {folder}\n[runtime]\ndriver = {driver}\n"
        )
        assert re.match(expected, check(home, "files"))
    moved.parent.chmod(0o711)
    assert check(home, "files").startswith("ok")


@pytest.mark.parametrize("name", ["genesis.json", "addrbook.json"])
@pytest.mark.parametrize(
    "text", ["", '{"a": "' + "b" * 300, "<html></html>\n"], ids=["empty", "cut", "page"]
)
def test_a_file_that_was_cut_off(home, name, text):
    (home / "config" / name).write_text(text)
    assert re.match(f"warning .*{name} is empty or not valid JSON", check(home, "files"))
    (home / "config" / name).write_text('{"a": "' + "b" * 300 + '"}\n')
    assert check(home, "files").startswith("ok")


@pytest.mark.parametrize(
    "line", ['node_key_file = "config/other.json"', '[p2p]\naddr_book_file = "config/other.json"']
)
def test_the_file_that_config_toml_names_is_tried(home, line):
    (home / "config/config.toml").write_text(line)
    (home / "config/other.json").touch()
    (home / "config/other.json").chmod(0o644)
    assert "other.json is empty" in check(home, "files")


def test_a_missing_key_is_not_said_to_be_open(home):
    (home / "config/priv_validator_key.json").unlink()
    assert re.match("ok .*its settings and data; it has no key file", check(home, "files"))


@needs_root
def test_root_is_not_advised_to_give_away_what_a_link_points_to(home):
    secret = home.parent / "secret"
    secret.touch(0o600)
    (home / "config/node_key.json").unlink()
    (home / "config/node_key.json").symlink_to(secret)
    assert re.match("FAILED .*`ls -ld ", check(home, "files"))


@needs_root
@pytest.mark.parametrize("mode", [0o600, 0])
def test_a_remedy_follows_no_link_that_is_made_afterwards(home, mode):
    folder, secret = home / "data/state.db", home.parent / "etc/LOCK"
    secret.parent.mkdir()
    secret.touch(0)
    os.chown(folder / "LOCK", 0, 0)
    (folder / "LOCK").chmod(mode)
    remedy = re.search("`(.*)`", check(home, "files"))[1]
    folder.rename(home / "aside")
    folder.symlink_to(secret.parent)
    subprocess.run(["sh", "-c", remedy], check=True)
    assert (secret.stat().st_uid, secret.stat().st_mode & 0o777) == (0, 0)


@needs_root
@pytest.mark.parametrize("name", ["indexer.db", "oracle.db/LOCK", "state.db/backup.lock"])
def test_a_sidecars_file_is_no_proof(home, name):
    (home / "data" / name).parent.mkdir(exist_ok=True)
    (home / "data" / name).touch(0o600)
    assert re.match(f"warning .*{name.split('/')[0]}", check(home, "files"))


@needs_root
def test_a_name_in_the_home_offers_no_command(home):
    (home / "data/first run `sh fix`.db").touch(0o600)
    line = check(home, "files")
    assert "first run 'sh fix'.db" in line and "`sh fix`" not in line


def use_driver(home, driver, script=""):
    """Sets the driver, and gives the node a binary with this script."""
    folder, binary = home.parent / "agent", home / "cosmovisor/genesis/bin/noded"
    folder.mkdir(0o700)
    binary.parent.mkdir(parents=True)
    binary.write_text(f"#!/bin/sh\n{script}\n")
    binary.chmod(0o755)
    if os.geteuid() == 0:
        os.chown(folder, USER, USER)
    with (home.parent / "agent.conf").open("a") as file:
        file.write(f"name = noded\n[agent]\ndir = {folder}\n[runtime]\ndriver = {driver}\n")
        file.write(f"[docker]\ncontainer = node\nsocket = {folder}/no-engine\n")


@pytest.mark.parametrize(
    ("driver", "expected"), [("docker", "warning"), ("process", "warning"), ("none", "FAILED")]
)
def test_the_empty_file_that_a_mount_or_a_wrapper_leaves(home, driver, expected):
    if driver != "none":
        use_driver(home, driver)
    (home / "config/priv_validator_key.json").write_text("")
    assert re.match(f"{expected} .*priv_validator_key.json is empty", check(home, "files"))


@pytest.mark.parametrize(
    ("refusal", "expected"),
    [
        ('grep -qs \'"5"\' "$4/config/config.toml"', "FAILED .*\"Error: no unit in '5'\""),
        ("true", "ok"),
        ('[ -d "$4/data" ]', "ok"),
    ],
    ids=["for the settings", "always", "for something else in the home"],
)
def test_a_binary_that_refuses(home, refusal, expected):
    error = "printf 'Error: no unit\\n in `5`\\nUsage:\\n'"
    use_driver(home, "process", f': "$@"; if {refusal}; then {error}; exit 1; fi')
    (home / "config/config.toml").write_text('timeout_commit = "5"\n')
    scratch = home.parent / "tmp"
    scratch.mkdir()
    scratch.chmod(0o777)
    assert re.match(expected, check(home, "toml", env={**os.environ, "TMPDIR": str(scratch)}))
    assert not list(scratch.iterdir())


@needs_root
def test_without_root_only_the_nodes_user_can_try(home):
    program = shutil.copy(STAGGER, home.parent)
    for topic in ("files", "toml"):
        assert check(
            home, topic, program, user=USER + 1, group=USER + 1, extra_groups=[], cwd="/"
        ).startswith("unknown not checked")
        assert check(
            home, topic, program, user=USER, group=USER, extra_groups=[], cwd="/"
        ).startswith("ok")


def test_only_what_the_node_needs_counts(home):
    (home / "data/notes").touch(0)
    (home / "config/node_key.json").unlink()
    assert check(home, "files").startswith("ok")
    (home / "data/priv_validator_state.json").unlink()
    assert re.match("FAILED .*missing.*priv_validator_state.json", check(home, "files"))


@pytest.mark.parametrize(
    ("name", "text", "expected"),
    [
        ("app.toml", b'a = "b"\r\n[c]\r\n', "ok"),
        ("app.toml", b"\xef\xbb\xbfa = 1\n", "warning .*byte order mark"),
        (
            "config.toml",
            b"\nladdr = tcp://0.0.0.0:26657\n",
            "FAILED .*config.toml', line 2: .*needs quotation marks",
        ),
        ("client.toml", b"a = b\n", "warning .*client.toml"),
    ],
)
def test_the_syntax(home, name, text, expected):
    (home / "config" / name).write_bytes(text)
    assert re.match(expected, check(home, "toml"))


def test_double_sign_check_height_is_noted_with_any_driver(home):
    (home / "config/config.toml").write_text("[consensus]\ndouble_sign_check_height = 5\n")
    with (home.parent / "agent.conf").open("a") as file:
        file.write("[runtime]\ndriver = command\n[command]\nstop = true\nstart = true\n")
    assert "set it to 0 before an upgrade by height" in check(home, "upgrade")


@needs_root
def test_the_last_file_of_a_big_database_is_tried(home):
    database = home / "data/state.db"
    for number in range(2, 300):
        (database / f"{number:06}.ldb").touch(0o644)
    assert check(home, "files").startswith("ok")
    last = [file for file in database.iterdir() if file.suffix == ".ldb"][-1]
    last.chmod(0)
    line = check(home, "files")
    assert line.startswith("FAILED") and f"{last.name} (Permission denied)" in line
