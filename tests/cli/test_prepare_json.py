"""Tests `stagger upgrade prepare --json` without an agent: one object on standard output, whatever
happens."""

import hashlib
import json
import subprocess

import pytest

from tests.support.agent_case import CLEAN
from tests.support.net import STAGGER


def write_binary(path, script):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)
    return path


@pytest.fixture
def prepare(tmp_path):
    write_binary(tmp_path / "home/cosmovisor/genesis/bin/node", "echo v1")
    (tmp_path / "home/cosmovisor/current").symlink_to("genesis")
    (tmp_path / "agent.conf").write_text(
        f"[chain]\nkind = cosmos\nnode = http://127.0.0.1:1\n[agent]\ndir = {tmp_path}/agent\n"
        f"[runtime]\ndriver = process\n[process]\nhome = {tmp_path}/home\nname = node\n"
    )

    def run(script, *words):
        file = write_binary(tmp_path / "new", script)
        done = subprocess.run(
            [STAGGER, "upgrade", "prepare", "--json", "--config", tmp_path / "agent.conf"]
            + ["--name", "v2", "--file", file, *words],
            env=CLEAN,
            stdout=subprocess.PIPE,
            check=False,
        )
        result = json.loads(done.stdout)
        assert (result["ok"], result.get("status", 0)) == (done.returncode == 0, done.returncode)
        return result

    return run


def test_the_result_has_the_binary_and_says_whether_it_is_new(prepare, tmp_path):
    result = prepare("echo v2.0.0")
    path = tmp_path / "home/cosmovisor/upgrades/v2/bin/node"
    assert result["sha256"] == hashlib.sha256(path.read_bytes()).hexdigest()
    keys = ("name", "path", "version", "runs", "changed", "height")
    assert [result[key] for key in keys] == ["v2", str(path), "v2.0.0", True, True, None]
    assert prepare("echo v2.0.0") == result | {"changed": False}
    assert prepare("echo v2.0.1")["changed"]


def test_with_a_height_the_result_of_the_child_is_in_the_same_object(prepare):
    result = prepare("echo v2.0.0", "--height", "900")
    assert (result["height"], result["version"], len(result["sha256"])) == (900, "v2.0.0", 64)


@pytest.mark.parametrize("words", [(), ("--height", "900")])
def test_a_failure_has_its_cause(prepare, words):
    assert "libwasm" in prepare("echo no libwasm >&2; exit 1", *words)["text"]


@pytest.mark.parametrize("words", [(), ("--height", "900")])
def test_a_dry_run_places_nothing(prepare, tmp_path, words):
    assert prepare("echo v2.0.0", "--dry-run", *words)["dry_run"]
    assert not (tmp_path / "home/cosmovisor/upgrades/v2").exists()
