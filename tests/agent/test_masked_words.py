"""Tests that the operator gets a failing node's words everywhere, and its secrets nowhere."""

import json
import signal

from tests.runbook.world import World

KEY, PASSWORD, QUERY = "4f9c2b7e81d04a6c93e5b1a07d28c6f3", "hunter2", "q7query"
WORDS = "no light client"
ERROR = f'Error: {WORDS}: Post "https://rpc.example/{KEY}?id={QUERY}": password={PASSWORD}'


def test_a_nodes_error_and_a_reason_are_masked() -> None:
    with World("cosmos") as world:
        alerts = world.devnet().home / "alerts"
        alerts.touch()
        world.tool("page", f"env | grep ^STAGGER_NEWS >>{alerts}")
        agent = world.ready(0, world.in_its_hands(notify__command=world.tools / "page"))
        status, said = agent.command(
            "reboot", "--now", "--wait", "--reason", f"new token={PASSWORD}"
        )
        assert status == 0, said
        program = world.program_of(0)
        failure = f"\n[ $1 = start ] && echo '{ERROR}' && exit 1\nexec "
        program.write_text(program.read_text().replace("\nexec ", failure))
        world.signal(0, signal.SIGKILL)
        agent.asked(lambda: WORDS in alerts.read_text(), "an alert quotes the node")

        shown = {"alerts": alerts.read_text(), "log": "\n".join(agent.lines())}
        for line in ("status", "status --json", "history --json", "explain --json", "check"):
            shown[line] = agent.command(*line.split())[1]
        assert all(WORDS in shown[name] for name in ("log", "status --json", "history --json"))
        for path in agent.dir.iterdir():
            if path.is_file() and path.name != "node.log":
                shown[path.name] = path.read_text(errors="replace")
        leaks = [name for name in shown for one in (KEY, PASSWORD, QUERY) if one in shown[name]]
        assert not leaks, json.dumps(shown)
