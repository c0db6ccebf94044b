"""Tests the lines of `stagger check`, and that its report has none of the secrets that are planted
in settings and files."""

import json
import re
import subprocess

import pytest

from tests.cli.test_check_remedies import ROWS
from tests.runbook.world import World
from tests.support.net import STAGGER

SECRET = "hunter2secret"
TOPICS = [
    "settings",
    "rights",
    "agent",
    "node",
    "peers",
    "key",
    "backup",
    "alerts",
    "group",
    "upgrade",
    "files",
    "toml",
    "disk",
]
URL = f"http://{SECRET}:{SECRET}@127.0.0.1:9/{SECRET}"
PLANTED = (
    SECRET,
    URL,
    f"{URL}?key={SECRET}",
    f"/{SECRET}/{SECRET}",
    f"{SECRET} --token {SECRET}",
    f"sh -c 'sudo {SECRET}'",
    f"'{SECRET}",
)


def check(folder, settings):
    """Returns the exit status, the lines by topic, and the report."""
    (folder / "agent.conf").write_text(settings)
    done = subprocess.run(
        [STAGGER, "check", "--config", "agent.conf", "--report", "report.json"],
        cwd=folder,
        capture_output=True,
        text=True,
        stdin=subprocess.DEVNULL,
        check=False,
    )
    *printed, count = done.stdout.splitlines()
    lines = dict(line.split(None, 1) for line in printed)
    assert list(lines) == TOPICS, done.stderr
    assert count.startswith(
        f"{len(TOPICS)} checks: {sum(line.startswith('ok') for line in lines.values())} ok"
    )
    assert all("not checked" in line for line in lines.values() if line.startswith("unknown"))
    assert all(line.startswith("ok") or "`" in line for line in lines.values())
    return done.returncode, lines, (folder / "report.json").read_text()


def test_a_mistake_in_the_settings_has_its_line(tmp_path):
    status, lines, _ = check(tmp_path, "[limits]\nretyr = 20s\n")
    assert (
        status == 4
        and re.match("FAILED .*retyr", lines["settings"])
        and lines["node"].startswith("unknown")
    )


def test_each_line_is_broken_and_repaired_by_a_test(tmp_path):
    _, lines, _ = check(tmp_path, "[limits]\nretyr = 20s\n")
    assert set(lines) == {row.topic for row in ROWS}


def test_nothing_runs(tmp_path):
    status, lines, _ = check(
        tmp_path,
        "[chain]\nnode = http://127.0.0.1:9\n[account]\nkey_file = missing\n[notify]\n"
        "slack = /missing\n",
    )
    assert status == 4
    assert [topic for topic, line in lines.items() if line.startswith("FAILED")] == [
        "agent",
        "node",
        "key",
        "alerts",
    ]
    assert all(lines[topic].startswith("unknown") for topic in ("upgrade", "files", "toml", "disk"))
    assert sorted(path.name for path in tmp_path.iterdir()) == ["agent.conf", "report.json"]


@pytest.mark.parametrize("value", PLANTED)
def test_no_setting_is_in_the_report(tmp_path, value):
    names = re.findall(
        r"\[(\w+)\.(\w+)\]\n",
        subprocess.run(
            [STAGGER, "run", "--help", "--all"], capture_output=True, text=True, check=True
        ).stdout,
    )
    assert len(names) > 100
    for section, key in names:
        node = "" if (section, key) == ("chain", "node") else "[chain]\nnode = http://127.0.0.1:9\n"
        if node or value != SECRET:  # which would be looked up as a host
            assert SECRET not in check(tmp_path, f"{node}[{section}]\n{key} = {value}\n")[2], (
                f"{section}.{key}"
            )


def test_no_quotation_is_in_the_report(tmp_path):
    quote = {"from": "operator", "text": f"ask {SECRET}"}
    event = {"version": 1, "type": "problem", "time": "2030-01-01T00:00:00Z", "quote": quote}
    (tmp_path / "events.jsonl").write_text(json.dumps(event) + "\n")
    report = check(tmp_path, f"[chain]\nnode = http://127.0.0.1:9\n[agent]\ndir = {tmp_path}\n")[2]
    assert len(json.loads(report)["log"]) == 1 and SECRET not in report


def test_a_running_agent():
    with World("kira") as world:
        net = world.devnet("kira", 7)
        home, token, hook = net.home_of(0), net.home / "token", net.home / "hook"
        for path, text in ((token, SECRET * 2), (hook, URL)):
            path.write_text(text)
            path.chmod(0o600)
        for name in ("app.toml", "config.toml", "client.toml"):
            with (home / "config" / name).open("a") as file:
                file.write(f"\n# {SECRET}\n")
        settings = {
            "process.backups": 2,
            "notify.webhook": hook,
            "notify.webhook_secret": token,
            "chain.others": f"{net.urls[1]}, {URL}",
            "agent.log": "debug",
            "hooks.pre_stop": f"sh -c 'echo {SECRET} $TOKEN; echo block 1: {SECRET}; exit 1'",
        }
        agent = world.ready(0, world.in_its_hands(0) | settings, TOKEN=SECRET)
        world.until(
            lambda: "no upgrade is scheduled" in world.run(0, "stagger check").stdout,
            "the agent has read the plan",
        )
        report = json.loads(world.run(0, "stagger check --json").stdout)
        good = {line["topic"] for line in report["checks"] if line["result"] == "ok"}
        assert (
            good >= {"peers", "key", "backup", "group", "upgrade", "files", "toml"}
            and "alerts" not in good
        ), report
        assert report["counts"]["ok"] == len(good) and sum(report["counts"].values()) == len(TOPICS)
        assert not re.search("not checked|has not loaded", report["checks"][0]["text"]), report
        show_log = json.loads(world.run(0, "stagger status --json").stdout)["runtime"][
            "log_command"
        ]
        assert show_log in world.run(0, "stagger status --details").stdout
        world.until(lambda: show_log in world.run(0, "stagger check").stdout, "the node is well")
        assert subprocess.check_output(show_log, shell=True)
        answer = json.dumps(agent.talk("check"))
        assert "hooks.pre_stop" in answer and "chain.others" in answer and SECRET not in answer

        world.run(0, "stagger reboot --now --wait")
        world.run(0, f"stagger pause --reason {SECRET}")
        assert SECRET in world.run(0, "stagger explain").stdout
        world.run(0, f"stagger check --report {net.home}/report.json")
        agent.stop()

        text = (net.home / "report.json").read_text()
        keys = [
            (home / "account.key").read_text().strip(),
            json.loads((home / "config/priv_validator_key.json").read_text())["priv_key"]["value"],
        ]
        assert not [secret for secret in (SECRET, *keys) if secret in text]
        report = json.loads(text)
        assert (
            report["settings"]["runtime.driver"] == "process"
            and report["status"]["head"] > 0
            and report["commit"]
        )
        assert {line["text"] for line in report["checks"]} == {"***"}
        assert any(line["wording"] for line in report["checks"])
        assert report["status"]["verdict"]["word"].isupper()
        assert report["status"]["verdict"]["sentence"] == report["status"]["headline"] == "***"
        assert "stop" in [event.get("step") for event in report["log"]]


def test_the_key_of_a_remote_signer_is_not_said_to_be_watched():
    with World("cosmos") as world:
        net = world.devnet("cosmos", 7)
        world.ready(0, world.in_its_hands(0))
        assert "only after it has signed" in " ".join(world.run(0, "stagger check").stdout.split())
        config = net.home_of(0) / "config/config.toml"
        config.write_text(
            'priv_validator_laddr = "tcp://127.0.0.1:26659"\n'
            + re.sub(r"(?m)^priv_validator_laddr.*", "", config.read_text())
        )
        assert "a remote signer holds it" in " ".join(world.run(0, "stagger check").stdout.split())
