"""The Ansible role takes nodes over one at a time, in whichever order the real ansible-playbook
plays the hosts.

The hosts are three names for this machine. Their stagger and systemctl are stand-ins, which only
note when a node stops and when it signs again.
"""

import json
import os
import shutil
import subprocess

import pytest

from tests import SOURCE

HOSTS = ["a", "b", "c"]
SETUP = {
    "changed": True,
    "differences": [],
    "changes": [],
    "notes": [],
    "ready": True,
    "config": "/etc/stagger/agent.conf",
    "next": ["systemctl disable --now node"],
    "runtime": "process",
    "node": {"unit": "node"},
}
STATUS = {
    "stage": "running",
    "node": {"answers": True, "catching_up": False},
    "signing": True,
    "validator": True,
}
STAND_INS = {
    "systemctl": """case " $* " in
*" show "*) printf 'LoadState=loaded\\nActiveState=active\\n' ;;
esac""",
    "stagger": f"""case "$1 $2" in
"setup --start") echo "$HOST stops" >> "$EVENTS"; touch "$EVENTS.$HOST" ;;
setup*) echo '{json.dumps(SETUP)}' ;;
status*) ! rm "$EVENTS.$HOST" 2>/dev/null || echo "$HOST signs" >> "$EVENTS"; echo '{json.dumps(STATUS)}' ;;
esac""",
}

pytestmark = pytest.mark.skipif(
    not shutil.which("ansible-playbook"),
    reason="no ansible-playbook: sh tests/setup-debian.sh --real",
)


def run_plays(folder, forks, plays):
    """Runs the role's setup once for each play, with that play's keywords. Returns what the
    stand-ins have noted."""
    for name, script in STAND_INS.items():
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)
    common = {
        "hosts": "all",
        "connection": "local",
        "gather_facts": False,
        "vars": {
            "stagger_found": {"stdout": str(folder / "stagger")},
            "ansible_python_interpreter": "/usr/bin/python3",
        },
        "environment": {
            "PATH": f"{folder}:{os.environ['PATH']}",
            "HOST": "{{ inventory_hostname }}",
            "EVENTS": str(folder / "events"),
        },
        "tasks": [{"import_role": {"name": "stagger", "tasks_from": "setup"}}],
    }
    (folder / "plays.yml").write_text(json.dumps([common | keywords for keywords in plays]))
    settings = {
        "ANSIBLE_ROLES_PATH": str(SOURCE / "node/package/ansible"),
        "ANSIBLE_HOME": str(folder),
        "ANSIBLE_REMOTE_TMP": str(folder),
        "ANSIBLE_PIPELINING": "1",
        "LC_ALL": "C.UTF-8",
    }
    subprocess.run(
        ["ansible-playbook", "-i", ",".join(HOSTS), f"--forks={forks}", "plays.yml"],
        cwd=folder,
        env=os.environ | settings,
        stdin=subprocess.DEVNULL,
        timeout=600,
        check=True,
    )
    return (folder / "events").read_text().splitlines()


# With one fork the hosts answer in the play's order, so the last one of the inventory is the first
# to get to its takeover.
@pytest.mark.parametrize(
    ("forks", "plays"),
    [(1, [{}, {"order": "reverse_inventory"}]), (3, [{"strategy": "free"}]), (3, [{"serial": 2}])],
    ids=["again_in_reverse", "free", "in_batches"],
)
def test_nodes_are_taken_over_one_at_a_time(tmp_path, forks, plays):
    events = run_plays(tmp_path, forks, plays)
    order = [event.split()[0] for event in events[::2]]
    assert sorted(order) == sorted(HOSTS * len(plays))
    assert events == [f"{host} {event}" for host in order for event in ("stops", "signs")]
