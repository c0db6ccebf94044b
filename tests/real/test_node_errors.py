"""Status quotes the errors of real simd in a unit of real systemd, with plain and with JSON logs.

The host is that of test_old_unit.py, and its agent has the driver `systemd`. So the node's words
come from the journal. The test needs root and mmdebstrap.

    pytest -s tests/real/test_node_errors.py
"""

import json

import pytest

from tests.real.test_old_unit import HOME, PATIENCE_S, Host, make_image  # noqa: F401
from tests.support.net import STAGGER, poll

UNIT_FILE = "/etc/systemd/system/simd.service"


@pytest.fixture(name="host", params=["plain", "json"])
def boot_host(image, request):
    image.boot()
    host = Host(image)
    configure(host, "config.toml", "log_format", request.param)
    host.shell(
        "for home in /srv/other?; do systemd-run -E HOME=/root simd start --home $home; done"
    )
    host.shell("systemctl enable --now simd")
    host.await_signatures()
    host.install(STAGGER)
    host.shell(f"stagger setup --yes --runtime systemd --node-home {HOME}")
    host.shell("systemctl enable --now stagger")
    host.await_verdict("OK", PATIENCE_S)
    host.shell("until [ -e /var/lib/stagger/working-settings/run.json ]; do sleep 1; done")
    yield host
    print(image.ask("stagger", "status").stdout)
    image.halt()


def configure(host, file, key, value):
    host.shell(f"sed -i 's|^{key} = .*|{key} = \"{value}\"|' {HOME}/config/{file}")


def await_quote(host, words):
    """Returns the urgent concern that has these words as the node's, and in no other field."""

    def find():
        status = json.loads(host.machine.ask("stagger", "status", "--json").stdout)
        urgent = [one for one in status["concerns"] if one["level"] in ("error", "critical")]
        return next((one for one in urgent if words in one.get("quote", {}).get("text", "")), None)

    concern = poll(find, f"status quotes {words}", PATIENCE_S, 1)
    print(concern["text"])
    assert concern["quote"]["from"] == "node"
    assert words not in json.dumps([concern.get("why"), concern["steps"]])
    assert "goroutine" not in concern["text"] and '"level"' not in concern["text"]
    return concern


def list_commands(concern):
    return [step["command"] for step in concern["steps"] if step.get("command")]


def follow_advice(host, concern):
    """Types the commands that lead out, and none that only shows something."""
    for command in list_commands(concern):
        if not command.startswith(("journalctl", "diff")):
            host.shell(command)
    host.await_signatures()


def assert_only_the_node_is_read(host):
    """The agent has no group that opens the journal, and no other user can use its socket."""
    groups = host.shell("grep Groups: /proc/$(systemctl show --value -p MainPID stagger)/status")
    assert groups.split()[1:] == [host.shell("id -g stagger").strip()]
    assert host.shell("stat -c '%U %a' /run/stagger-journal.simd.service") == "stagger 600\n"


def test_each_error_is_quoted_and_the_advice_leads_out(host):
    assert_only_the_node_is_read(host)
    configure(host, "app.toml", "pruning", "sometimes")
    host.shell("systemctl restart simd")
    concern = await_quote(host, "unknown pruning strategy sometimes")
    assert "put-back/app.toml" in concern["remedy"]
    follow_advice(host, concern)

    host.shell(f"sed -i 's/simd start/& --x-retired/' {UNIT_FILE}; systemctl daemon-reload")
    host.shell("systemctl restart simd")
    concern = await_quote(host, "unknown flag: --x-retired")
    host.shell(f"sed -i 's/ --x-retired//' {UNIT_FILE}")
    follow_advice(host, concern)

    host.shell(f"chmod a-w {HOME}/data")  # so the node cannot record its next vote
    assert await_quote(host, "CONSENSUS FAILURE")["code"] == "consensus-failure"
    host.shell(f"chmod u+w {HOME}/data")

    host.shell(f"echo torn > {HOME}/config/node_key.json; systemctl restart simd")
    concern = await_quote(host, "invalid character")
    commands = " ".join(list_commands(concern))
    assert "journalctl" in commands and "--snapshot URL" in commands
    assert "upgrade prepare" not in commands and "--to" not in commands.replace("--to NAME", "")
