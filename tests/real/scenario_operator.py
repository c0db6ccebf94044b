"""The operator of scenario.py, who has a shell with stagger and the chain's program, and types what
status prints."""

import json
import os
import re
import shlex
import subprocess
import time
from pathlib import Path

from tests.real.scenario_net import OURS, PATIENCE_S, Json, ScenarioNet, wait_until
from tests.support.net import STAGGER, dies_with_me

LOOK_S = 2  # between two looks at status
PLACEHOLDER = re.compile(r"\b[A-Z][A-Z_]{2,}\b")
BEGAN = time.monotonic()


def say(text: str) -> None:
    print(f"{time.monotonic() - BEGAN:5.0f} s  {text}", flush=True)


class Operator:
    def __init__(self, net: ScenarioNet) -> None:
        self.net, self.home, self.agent_dir, self.log = (
            net,
            net.home_of(OURS),
            net.home / "agent",
            net.home / "agent.log",
        )
        tools = net.binary_of(OURS).parent
        (tools / "stagger").symlink_to(Path(STAGGER).resolve())
        self.env = {
            **os.environ,
            "PATH": f"{tools}:{os.environ['PATH']}",
            "STAGGER_CONFIG": str(net.home / "agent.conf"),
        }
        self.agent: subprocess.Popen[bytes] | None = None
        self.shown: set[str] = set()  # the commands that status has advised

    def run(self, line: str, answer: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ["sh", "-c", line],
            env=self.env,
            cwd=self.net.home,
            input=answer,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=PATIENCE_S,
            check=False,
        )

    def type(self, line: str, answer: str = "", statuses: tuple[int, ...] = (0,)) -> str:
        """Runs a line in the shell, checks its exit status, and returns its output."""
        say(f"$ {line}")
        done = self.run(line, answer)
        print(
            "".join(f"{'':11}{one[:240]}\n" for one in done.stdout.splitlines()), end="", flush=True
        )
        assert done.returncode in statuses, f"exit status {done.returncode}: {line}"
        return done.stdout

    def start_agent(self) -> None:
        with self.log.open("ab") as log:
            self.agent = subprocess.Popen(
                ["stagger", "run"],
                env=self.env,
                cwd=self.net.home,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                preexec_fn=dies_with_me,  # noqa: PLW1509 (it must not outlive a killed test)
            )
        wait_until(
            lambda: (
                self.run("stagger status --json").stdout.startswith("{")
                or self.agent.poll() is not None
            ),
            "the agent answers",
        )

    def read_status(self) -> Json:
        """Returns the agent's status, and reports each command that it advises for the first
        time."""
        assert self.agent and self.agent.poll() is None, "the agent has exited"
        status: Json = json.loads(self.run(f"stagger status --json 2>>{self.log}").stdout)
        for concern in status.get("concerns", []):
            if "remedy" in concern and concern["remedy"] not in self.shown:
                self.shown.add(concern["remedy"])
                say(f"status advises `{concern['remedy']}`: {concern['level']}: {concern['text']}")
        return status

    def wait_status(self, question, what: str) -> Json:
        return wait_until(
            lambda: (status := self.read_status()).get("ok") and question(status) and status,
            what,
            LOOK_S,
        )

    def wait_concern(self, pattern: str) -> Json:
        """Waits until the worst concern matches the pattern, and returns that concern."""
        return self.wait_status(
            lambda status: status["concerns"] and re.search(pattern, status["concerns"][0]["text"]),
            f"status shows: {pattern}",
        )["concerns"][0]

    def obey(self, pattern: str, answer: str = "", **values: object) -> str:
        """Waits for a concern, and types the line `to type` of status, with values for its
        placeholders. Returns the output."""
        self.wait_concern(pattern)
        printed = re.search(
            r"(?m)^to type +(.+)$", self.type("stagger status", statuses=(0, 1, 2, 3))
        )
        assert printed, "status prints no command"
        assert set(PLACEHOLDER.findall(printed[1])) == set(values), (
            f"{printed[1]} should have the placeholders {list(values)}"
        )
        return self.type(
            PLACEHOLDER.sub(lambda found: shlex.quote(str(values[found[0]])), printed[1]), answer
        )

    def wait_calm(self) -> None:
        """Waits until status shows a validator that signs, and has no command left to type."""
        self.wait_status(
            lambda status: (
                status.get("signing")  # An agent that has just started lacks this key.
                and status["errand"] == "none"
                and not any(
                    "remedy" in one or one["level"] in ("error", "critical")
                    for one in status["concerns"]
                )
            ),
            "status is calm",
        )

    def read_node_log(self) -> str:
        return (self.agent_dir / "node.log").read_text(errors="replace")

    def explain_failure(self) -> None:
        for line in (
            "stagger status",
            f"tail -n 40 {self.log}",
            f"tail -n 20 {self.agent_dir}/node.log",
        ):
            print(f"$ {line}\n{self.run(line).stdout}", flush=True)
