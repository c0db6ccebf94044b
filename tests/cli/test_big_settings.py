"""Tests that a node's large settings file is read, or else refused by its name and size."""

import os
import resource
import subprocess
from pathlib import Path

import pytest

from tests.support.net import STAGGER

MB = 1 << 20
LIMIT = 4 * MB
SETTINGS = '[rpc]\nladdr = "tcp://127.0.0.1:9"\n'


def limit_resources() -> None:
    resource.setrlimit(resource.RLIMIT_CPU, (20, 20))
    if b"__asan_init" not in Path(STAGGER).read_bytes():
        resource.setrlimit(resource.RLIMIT_DATA, (100 * MB, 100 * MB))


def run_stagger(folder: Path, line: str) -> tuple[int, str]:
    done = subprocess.run(
        [STAGGER, *line.split(), "--config", folder / "agent.conf"],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
        preexec_fn=limit_resources,
    )
    return done.returncode, done.stdout + done.stderr


@pytest.fixture(name="config")
def make_home(tmp_path: Path) -> Path:
    config = tmp_path / "home/config"
    config.mkdir(parents=True)
    (config / "config.toml").write_text(SETTINGS)
    return config


def check_toml(config: Path) -> str:
    folder = config.parents[1]
    settings = f"[chain]\nnode = http://127.0.0.1:9\n[process]\nhome = {config.parent}\n"
    (folder / "agent.conf").write_text(settings)
    lines = run_stagger(folder, "check")[1].splitlines()
    return next(line for line in lines if line.startswith("toml"))


def test_the_end_of_the_largest_file_is_read(tmp_path: Path, config: Path) -> None:
    (config / "config.toml").write_text(("\n" + SETTINGS).rjust(LIMIT, "#"))
    said = run_stagger(tmp_path, f"setup --dry-run --node-home {config.parent}")[1]
    assert "127.0.0.1:9" in said
    assert check_toml(config).split()[1] == "ok"


@pytest.mark.parametrize("size", [LIMIT + 1, 4096 * MB])
@pytest.mark.parametrize(
    ("name", "result"),
    [("config.toml", "FAILED"), ("app.toml", "FAILED"), ("client.toml", "warning")],
)
def test_check_names_a_larger_file(config: Path, name: str, result: str, size: int) -> None:
    (config / name).touch()
    os.truncate(config / name, size)
    line = check_toml(config)
    assert line.split()[1] == result and name in line and "4 MB" in line


def test_setup_refuses_a_larger_file(tmp_path: Path, config: Path) -> None:
    os.truncate(config / "config.toml", 4096 * MB)
    status, said = run_stagger(tmp_path, f"setup --dry-run --node-home {config.parent}")
    assert status == 1 and "config.toml" in said and "4 MB" in said
