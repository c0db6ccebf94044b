"""Tests a plan's resources other than the node, which are installed in its turn and rolled back
with it, and a plan's host reboot.

    pytest tests/runtime/test_runtime_services.py

The commands write down what they are told. A `docker` of the tests' own stands in for Compose, and
another boot id for a boot.
"""

import fcntl
import json
import os
import signal
import time
import unittest
from collections.abc import Iterator
from pathlib import Path

from tests.support.runtime_case import Home, Tool, wait_for

TELL = (
    'echo "$STAGGER_TURN_STEP $STAGGER_RESOURCE_ID: '
    '$STAGGER_RESOURCE_PREVIOUS -> $STAGGER_RESOURCE_VERSION of $STAGGER_RESOURCE_URL" >>"%s"\n'
)
DOCKER = """#!/bin/sh
echo "docker $*" >>"$0.said"
case "$1 $2" in
"inspect --type")
    case "$5" in
    *com.docker.compose.service*) echo interx ;;
    *com.docker.compose.project.config_files*) echo "/srv/compose.yml,/old/sekin-interx-1.json" ;;
    *com.docker.compose.project.working_dir*) echo /srv ;;
    *com.docker.compose.project.environment_file*) echo /srv/prod.env ;;
    *com.docker.compose.project*) echo sekin ;;
    *.Image}}*.Image*) cat "$0.image" ;;
    *.Config.Image*) cut -d' ' -f1 "$0.image" ;;
    esac ;;
"image inspect") case "$3" in *:lost) exit 1 ;; esac ;;
"pull --quiet") echo "manifest unknown" >&2; exit 1 ;;
compose*) case "$*" in *" config "*) [ ! -e "$0.private" ] || { echo "open /srv/compose.yml: permission denied"; exit 14; }; exit ;; esac
    for last; do [ "$before" != --file ] || own=$last; before=$last; done; cp "$own" "$0.own" ;;
esac
"""


class World(Home):
    """A node's home with a mock `docker`, a fake boot id, and install commands that record their
    calls."""

    def __init__(self) -> None:
        super().__init__("v2", "v3")
        self.agent.chmod(0o700)
        self.told, self.boot = self.folder / "told", self.folder / "boot"
        self.boot.write_text("11111111-2222-3333-4444-555555555555")
        self.docker = self.folder / "docker"
        self.docker.write_text(DOCKER)
        self.docker.chmod(0o755)

    def begin(self, *flags: str, **more: str) -> Tool:
        """Starts a runtime that uses the mocks."""
        return self.node(
            *flags,
            environment={
                **more,
                "STAGGER_BOOT_ID_FILE": str(self.boot),
                "STAGGER_PACKAGES_LOCK": str(self.boot),
                "PATH": f"{self.folder}:{os.environ['PATH']}",
            },
        )

    def command(self, name: str, more: str = "") -> str:
        """Creates an install command that records its call and then runs the shell code `more`.
        Returns its path."""
        # a path without blanks, as the setting has it
        file = Path(
            os.environ.get("TMPDIR", "/tmp"), f"{self.folder.name.replace(' ', '-')}-{name}"
        )
        file.write_text("#!/bin/sh\n" + TELL % self.told + more + "\n")
        file.chmod(0o755)
        self.commands = [*getattr(self, "commands", []), file]
        return str(file)

    def heard(self) -> list[str]:
        """Returns the calls that the install commands have recorded, and clears them."""
        lines = self.told.read_text().splitlines() if self.told.exists() else []
        self.told.unlink(missing_ok=True)
        return lines

    def __exit__(self, *how: object) -> None:
        for file in getattr(self, "commands", []):
            file.unlink(missing_ok=True)
        super().__exit__(*how)


class Services(unittest.TestCase):
    def setUp(self) -> None:
        self.world = self.enterContext(World())

    def turn(self, tool: Tool, target: str, *steps: str) -> None:
        """Sets the target version, runs these steps, and asserts that each succeeds."""
        tool.ask(f"aim {target}", "aimed")
        for step in steps:
            self.assertIn(f"ended {step} ok", tool.step(step))

    def states(self, tool: Tool) -> dict[str, str]:
        """Returns the state of each resource, by id."""
        said = json.loads(tool.ask("services", "services").partition(" ")[2])
        return {service["id"]: service["state"] for service in said}

    def test_there_and_back(self) -> None:
        """Resources are installed only in the turn to the plan's version."""
        ours, tool = self.world.command("install"), self.world.begin()
        tool.ask(
            f"plan v2 v2 no interx {ours} https://x/1 1.0 frontend {ours} https://y/1 5", "planned"
        )
        self.turn(tool, "", "stop", "reinit", "start")
        self.assertEqual(
            (self.world.heard(), self.states(tool)), ([], {"interx": "waits", "frontend": "waits"})
        )
        self.turn(tool, "v2", "stop", "reinit", "start")
        self.assertEqual(
            self.world.heard(),
            ["reinit interx:  -> 1.0 of https://x/1", "reinit frontend:  -> 5 of https://y/1"],
        )
        self.turn(tool, "v2", "stop", "reinit", "start", "restore")
        self.assertEqual(self.world.heard(), [], "an earlier turn has installed them")
        tool.ask(f"plan v3 v3 no interx {ours} https://x/2 2.0", "planned")
        self.turn(tool, "v3", "stop", "reinit", "restore")
        self.assertEqual(
            self.world.heard(),
            [
                "reinit interx: 1.0 -> 2.0 of https://x/2",
                "restore interx: 2.0 -> 1.0 of https://x/1",
            ],
        )
        self.assertEqual(self.states(tool), {"interx": "waits"})

    def test_a_version_on_trial_is_replaced(self) -> None:
        """Its resources are rolled back if the next version fails, whether or not the next plan
        lists them."""
        ours, tool = self.world.command("install"), self.world.begin()
        tool.ask(f"plan v2 v2 no interx {ours} u1 1 frontend {ours} u1 5", "planned")
        self.turn(tool, "v2", "stop", "reinit", "start")
        tool.say("trial yes")
        self.assertIn("ended stop ok", tool.step("stop"))
        tool.ask(f"plan v3 v3 no interx {ours} u2 2", "planned")
        self.world.heard()
        tool.ask("instead v3", "aimed")
        for step in ("reinit", "start", "restore"):
            self.assertIn(f"ended {step} ok", tool.step(step))
        self.assertEqual(
            self.world.heard(),
            [
                "reinit interx:  -> 2 of u2",
                "restore interx: 2 ->  of ",
                "restore frontend: 5 ->  of ",
            ],
        )

    def test_one_fails(self) -> None:
        good, bad = (
            self.world.command("good"),
            self.world.command("bad", "echo no room >&2; exit 3"),
        )
        tool = self.world.begin()
        tool.ask(
            f"plan v2 v2 no interx {good} u 1 frontend {bad} u 1 explorer {good} u 1", "planned"
        )
        self.turn(tool, "v2", "stop")
        self.assertRegex(
            tool.step("reinit"), r"ended reinit failed frontend: .* ended with status 3: no room"
        )
        self.world.heard()
        self.assertIn("ended restore ok", tool.step("restore"))  # though that fails as well
        self.assertEqual(
            [line.split()[:2] for line in self.world.heard()],
            [["restore", "interx:"], ["restore", "frontend:"]],
        )
        self.assertEqual(
            self.states(tool), {"interx": "waits", "frontend": "begun", "explorer": "waits"}
        )
        self.assertEqual(self.world.current(), "genesis")

    def test_a_halt_waits_for_none(self) -> None:
        """A failing resource holds up neither a halt nor its rollback, which also covers what an
        earlier turn installed."""
        good, bad = self.world.command("good"), self.world.command("bad", "exit 3")
        tool = self.world.begin()
        tool.ask(f"plan v2 - no interx {good} u 1", "planned")
        self.turn(tool, "", "stop", "reinit", "start")
        tool.ask(f"plan v2 - no interx {good} u 1 frontend {bad} u 1", "planned")
        for words in ("upgrade stop v2", "upgrade reinit v2"):
            self.assertIn(" ok ", tool.ask(words, "ended"))
        self.assertEqual(self.states(tool), {"interx": "installed", "frontend": "begun"})
        self.assertEqual(
            [line.split()[:2] for line in self.world.heard()],
            [["reinit", "interx:"], ["reinit", "frontend:"]],
        )
        self.turn(tool, "", "stop")
        self.assertIn(" ok ", tool.ask("return reinit genesis", "ended"))
        self.assertEqual(
            [line.split()[:2] for line in self.world.heard()],
            [["restore", "interx:"], ["restore", "frontend:"]],
        )

    def test_a_halt_waits_two_minutes(self) -> None:
        """The time limit is for all resources together; here one of them hangs."""
        good, bad = self.world.command("good"), self.world.command("bad", "exec sleep 1000")
        tool = self.world.begin(RUNTIME_TOOL_PATIENCE="3000")
        tool.ask(f"plan v2 - no frontend {bad} u 1 interx {good} u 1", "planned")
        for words in ("upgrade stop v2", "upgrade reinit v2"):
            self.assertIn(" ok ", tool.ask(words, "ended"))
        self.assertIn(
            "service failed interx stays as it is: the network waits for this node", tool.lines
        )
        self.assertEqual(self.states(tool), {"frontend": "begun", "interx": "waits"})
        self.assertIn(" ok ", tool.ask("return reinit genesis", "ended"))
        self.assertEqual(
            [line.split()[:2] for line in self.world.heard()],
            [["reinit", "frontend:"], ["restore", "frontend:"]],
        )

    def test_the_time_runs_out_while_the_state_is_saved(self) -> None:
        good = self.world.command("good")
        tool = self.world.begin(RUNTIME_TOOL_PATIENCE="30", RUNTIME_TOOL_SYNC="30")
        tool.ask(f"plan v2 - no interx {good} u 1", "planned")
        for words in ("upgrade stop v2", "upgrade reinit v2"):
            self.assertIn(" ok ", tool.ask(words, "ended"))

    def test_killed_in_the_middle(self) -> None:
        """After the agent is killed, the command does not run twice at once, and a rollback is
        still possible."""
        gate = self.world.folder / "gate"
        slow = self.world.command(
            "slow", f'while [ ! -e "{gate}" ]; do sleep 0.05; done; echo end >>"{self.world.told}"'
        )
        tool = self.world.begin()
        tool.ask(f"plan v2 v2 no interx {slow} u 1", "planned")
        self.turn(tool, "v2", "stop")
        tool.say("step reinit")
        wait_for(self.world.told.exists, "the command runs")
        tool.kill()
        tool = self.world.begin()
        tool.say("step reinit")
        self.assertEqual(self.states(tool), {"interx": "begun"})
        gate.touch()
        self.assertIn(" ok ", tool.until("ended reinit"))
        begins = "reinit interx:  -> 1 of u"
        self.assertEqual(self.world.heard(), [begins, "end", begins, "end"])
        self.assertIn("ended restore ok", tool.step("restore"))
        self.assertEqual(self.world.heard(), ["restore interx: 1 ->  of ", "end"])

    def test_the_host_is_booted(self) -> None:
        booted = self.world.folder / "booted"
        flags = [
            "--reboot-required=/no/such/file",
            f"--reboot-command=sh -c 'echo x >>\"{booted}\"'",
        ]
        tool = self.world.begin(*flags)
        tool.ask("plan v2 v2 yes", "planned")
        self.assertEqual(tool.ask("boot", "boot"), "boot later this host is booted in a turn")
        self.turn(tool, "v2", "stop")
        with open(self.world.boot, "r+") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            tool.say("step reinit")
            time.sleep(1.2)
            self.assertFalse(booted.exists(), "packages are being installed")
        wait_for(booted.exists, "the host is booted")
        tool.process.send_signal(signal.SIGKILL)
        tool.close()
        self.world.boot.write_text("another")
        tool = self.world.begin(*flags)
        for step in ("reinit", "start"):
            self.assertIn(f"ended {step} ok", tool.step(step))
        self.turn(tool, "v2", "stop", "reinit", "start")
        self.assertEqual((booted.read_text(), tool.ask("boot", "boot")), ("x\n", "boot none "))

    def test_the_host_is_not_booted(self) -> None:
        """If the reboot is not allowed or fails, the node starts and the operator is notified."""
        for flags, text in (
            ((), "&& systemctl reboot`; the agent does it where agent.reboot_required is set"),
            (
                (
                    "--reboot-required=/no/such/file",
                    "--reboot-command=sh -c 'echo Access denied; exit 1'",
                ),
                "Access denied",
            ),
        ):
            tool = self.world.begin(*flags)
            tool.ask(f"plan v{len(flags)} v2 yes", "planned")
            self.turn(tool, "v2", "stop", "reinit", "start")
            if flags:
                self.assertTrue(any(text in line for line in tool.lines), tool.lines)
                tool.ask("plan v3 v3 no", "planned")
            else:
                self.assertRegex(
                    tool.ask("boot", "boot"),
                    f"^boot now upgrade v0 requires a reboot of this host: .*{text}$",
                )
                self.world.boot.write_text("another")
            self.assertEqual(tool.ask("boot", "boot"), "boot none ")
            tool.quit()

    def images(self, tool: Tool, target: str) -> Iterator[str]:
        """Runs reinit and then restore, and yields the image that Compose was given each time."""
        for step in ("reinit", "restore"):
            (self.world.folder / "docker.said").unlink(missing_ok=True)
            self.assertIn(f"ended {step} ok", tool.step(step), target)
            said = (self.world.folder / "docker.said").read_text().splitlines()
            self.assertRegex(
                said[-1],
                "^docker compose --project-name sekin --project-directory /srv "
                "--file /srv/compose.yml --env-file /srv/prod.env "
                "--file .*/agent/sekin-interx-1.json up --detach --no-deps interx$",
            )
            yield json.loads((self.world.folder / "docker.own").read_text())["services"]["interx"][
                "image"
            ]

    def test_a_service_of_compose(self) -> None:
        """The image gets the plan's version as its tag. A rollback restores the previous tag, even
        with a different plan in between."""
        tool = self.world.begin()
        for old, version in (("ghcr.io:443/x/interx:v1", "v2"), ("ghcr.io:443/x/interx", "v3")):
            (self.world.folder / "docker.image").write_text(f"{old} sha256:{'ab' * 32}\n")
            tool.ask(
                f"plan {version} {version} no interx container:sekin-interx-1 "
                f"https://github.com/x/interx {version}",
                "planned",
            )
            self.turn(tool, version, "stop")
            self.assertEqual(
                list(self.images(tool, version)), [f"ghcr.io:443/x/interx:{version}", old]
            )

    def test_images_are_there_before_a_turn(self) -> None:
        """An image that is not available is detected and reported before the turn."""
        (self.world.folder / "docker.image").write_text("x/interx:v1 sha256:1\n")
        tool, fetching = self.world.begin(), "looked downloading images for other parts of the plan"
        for version, trouble in (
            ("v2", "looked "),
            ("lost", "looked manifest unknown"),
            ("v3", "looked open /srv/compose.yml: permission denied"),
        ):
            if version == "v3":  # in the home of somebody else
                (self.world.folder / "docker.private").touch()
            tool.ask(
                f"plan {version} {version} no interx container:interx-1 "
                f"https://example.org/x {version}",
                "planned",
            )
            self.assertEqual(tool.ask("look", "looked"), fetching)
            wait_for(
                lambda trouble=trouble: (
                    (said := tool.ask("look", "looked")) != fetching
                    and self.assertEqual(said, trouble) is None
                ),
                "it is known",
            )
            self.assertEqual(self.states(tool), {"interx": "waits"})
