"""Tests what `setup` and `check` do about Docker Compose, with a mock Engine and a mock of
`docker compose config`. tests/real/compose.py has the real ones.

pytest tests/cli/test_check_compose.py
"""

import os
import subprocess

from tests import SOURCE
from tests.cli.test_setup import Host, describe_container

KEEP_IMAGE = (SOURCE / "node/package/keep-image").read_text()
EMPTY_OVERRIDE = "# Written by `stagger setup`. As 0.8.0 has written it.\nservices: {}\n"
DOCKER = """#!/bin/sh
cd "$(dirname "$0")/../srv" || exit
case "$*" in
"compose --project-name p --project-directory $PWD --file $PWD/a.yml --file $PWD/b.yml config --format json") . ./.env; eval "image=$(cat a.yml)" ;;
*" --no-interpolate") image=$(cat a.yml) ;;
*) exit 1 ;;
esac
echo "{\\"services\\": {\\"node\\": {\\"image\\": \\"$image\\"}}}"
"""


class OverrideFile(Host):
    def setUp(self) -> None:
        super().setUp()
        self.make_home("/srv/home", chain="hub-4")
        words, mounts = ["simd", "start", "--home=/home"], [("/srv/home", "/home")]
        container = describe_container("node", words, 1, mounts, service="validator")
        self.labels = container["Config"]["Labels"]
        self.label("project", "p")
        self.label("project.working_dir", "/srv")
        self.label("project.config_files", "/srv/compose.yaml")
        self.engine(container)
        self.put("srv/compose.yaml", "")
        self.file = self.root / "srv/compose.override.yaml"

    def label(self, name: str, value: str) -> None:
        self.labels[f"com.docker.compose.{name}"] = value

    def list_notes(self, *words: str) -> str:
        return " ".join(self.setup_host("--chain", "cosmos", *words)["notes"])

    def assert_needs_hook(self) -> None:
        before = {file: file.read_text() for file in self.file.parent.glob("*.y*ml")}
        self.assertIn("keep-image --enable node", self.list_notes())
        self.assertEqual(
            {file: file.read_text() for file in self.file.parent.glob("*.y*ml")}, before
        )

    def test_setup_creates_it_once_and_the_dry_run_names_it(self) -> None:
        self.assertIn("/srv/compose.override.yaml", self.list_notes("--dry-run"))
        self.assertFalse(self.file.exists())
        self.assertNotIn("keep-image", self.list_notes())
        self.assertRegex(self.file.read_text(), r'"validator":\s+image: "node:v1"')
        self.label("project.config_files", "/srv/compose.yaml,/srv/compose.override.yaml")
        self.assertFalse(self.setup_host()["changed"])
        self.assertNotIn("keep-image", self.list_notes())

    def test_the_service_is_named_in_an_empty_one(self) -> None:
        self.put(f"srv/{self.file.name}", EMPTY_OVERRIDE)
        self.list_notes("--dry-run")
        self.assertEqual(self.file.read_text(), EMPTY_OVERRIDE)
        self.list_notes()
        self.assertRegex(self.file.read_text(), r'\nservices:\n  "validator": \{\}\n\Z')
        self.assertFalse(self.setup_host()["changed"])

    def test_none_is_created_next_to_a_file_of_the_first_format(self) -> None:
        self.label("version", "1.29.2")
        self.put("srv/compose.yaml", "validator:\n  image: node:v1\n")
        self.assert_needs_hook()
        self.put("srv/compose.yaml", "services:\n  validator:\n    image: node:v1\n")
        self.assertNotIn("keep-image", self.list_notes())

    def test_none_of_the_operators_is_replaced_or_hidden(self) -> None:
        for name in (self.file.name, "docker-compose.override.yml"):
            file = self.put(f"srv/{name}", "services: {}\n")
            self.assert_needs_hook()
            file.unlink()

    def test_none_is_created_that_compose_would_not_read(self) -> None:
        for files in ("/srv/prod.yaml", "/srv/compose.yaml,/srv/prod.yaml", "/opt/compose.yaml"):
            self.label("project.config_files", files)
            self.assert_needs_hook()
        self.label("project.config_files", "/srv/compose.yaml")
        self.put("srv/.env", "COMPOSE_FILE=compose.yaml\n")
        self.assert_needs_hook()

    def test_a_hook_that_does_the_same_needs_none(self) -> None:
        self.put("bin/hook", "#!/bin/sh\n", 0o755)
        hook = "/bin/hook STAGGER_TURN_TARGET /srv/.env"
        self.assertNotIn("override", self.list_notes("--dry-run", "--post-start", hook))
        self.assertIn("override", self.list_notes("--dry-run", "--post-start", "/bin/hook"))


class Compose(Host):
    def setUp(self) -> None:
        super().setUp()
        folder = self.root / "srv"
        self.container = describe_container("node", ["simd", "start"], 1, service="node")
        self.container["Config"]["Labels"] |= {
            f"com.docker.compose.{name}": value
            for name, value in (
                ("project", "p"),
                ("project.working_dir", str(folder)),
                ("project.config_files", f"{folder}/a.yml,{folder}/b.yml"),
            )
        }
        self.engine(self.container)
        self.put("bin/docker", DOCKER, 0o755)
        self.put("srv/a.yml", "${NODE_IMAGE}")
        self.put("srv/.env", "NODE_IMAGE=node:v1\n")
        self.script = self.put("bin/keep-image", KEEP_IMAGE, 0o755)
        self.hook = f"{self.script} node {folder}/.env"

    def read_line(self, hook: str) -> str:
        self.write(
            "agent.conf",
            (
                "[chain]\nkind = cosmos\nnode = http://127.0.0.1:1\n[agent]\n"
                f"dir = {os.getcwd()}/agent\n[runtime]\ndriver = docker\n"
                f"[docker]\ncontainer = node\nsocket = {self.root}/var/run/docker.sock\n"
            )
            + (f"[hooks]\npost_start = {hook}\n" if hook else ""),
        )
        lines = self.run_command(
            "check --json --config agent.conf",
            env={"PATH": f"{self.root}/bin:{os.environ['PATH']}"},
        ).json["checks"]
        return next(
            f"{line['result']} {line['text']}" for line in lines if line["topic"] == "settings"
        )

    def assert_no_risk(self, hook: str) -> None:
        self.assertNotRegex(self.read_line(hook), "(?i)^(warning|FAILED)|compose ")

    def test_the_line_that_setup_prints_makes_the_hook(self) -> None:
        self.make_home("/srv/home", chain="hub-4")
        self.container |= {
            "Args": ["start", "--home=/home"],
            "Mounts": [{"Source": "/srv/home", "Destination": "/home"}],
        }
        notes = self.setup_host("--dry-run", "--chain", "cosmos")["notes"]
        self.assertIn("/share/stagger/keep-image --enable node --config ", " ".join(notes))
        self.put("srv/.env", "NODE_IMAGE=old\n")
        inspect = f"case $3 in *Labels*) echo {self.root}/srv ;; *) echo node:v1 ;; esac"
        for name, text in (("docker", inspect), ("chgrp", ""), ("stagger", 'echo "$6"')):
            self.put(f"mocks/{name}", f"#!/bin/sh\n{text}\n", 0o755)
        said = subprocess.check_output(
            [self.script, "--enable", "node"],
            text=True,
            env={"PATH": f"{self.root}/mocks:{os.environ['PATH']}"},
        )
        self.assert_no_risk(said.splitlines()[0])

    def test_the_hook_follows_no_link(self) -> None:
        secret, file = self.put("etc/secret", "root's\n"), self.root / "srv/.env"
        self.put("mocks/docker", "#!/bin/sh\necho node:v2\n", 0o755)
        mocks = {"PATH": f"{self.root}/mocks:{os.environ['PATH']}"}
        subprocess.run([self.script, "node", file], env=mocks, check=True)
        self.assertEqual(file.read_text().split(), ["NODE_IMAGE=node:v2"])
        for link in (file.symlink_to, file.hardlink_to):
            file.unlink()
            link(secret)
            subprocess.run([self.script, "node", file], env=mocks, check=True)
            self.assertEqual(secret.read_text(), "root's\n")

    def test_without_a_hook_for_it(self) -> None:
        notify = self.put(
            "bin/notify",
            '#!/bin/sh\n. /srv/.env\necho "started $NODE_IMAGE" | mail "$OPERATOR"\n',
            0o755,
        )
        for hook in (
            "",
            "true",
            f"true {self.root}/srv/.env",
            "docker compose -f a.yml restart exporter",
            str(notify),
        ):
            self.assertRegex(
                self.read_line(hook),
                "^warning .*would bring the old image back: `stagger setup --post-start HOOK`",
            )
        self.assert_no_risk(self.hook)
        self.assert_no_risk(
            str(
                self.put(
                    "bin/hook",
                    '#!/bin/sh\nsed -i "/^NODE_IMAGE=/s|=.*|=$STAGGER_TURN_TARGET|" /srv/.env\n',
                    0o755,
                )
            )
        )

    def test_a_hook_that_edits_the_compose_file(self) -> None:
        self.put("srv/a.yml", "node:v1")
        self.assert_no_risk(
            str(
                self.put(
                    "bin/hook",
                    '#!/bin/sh\nsed -i "s|image:.*|image: $STAGGER_TURN_TARGET|" /srv/a.yml\n',
                    0o755,
                )
            )
        )

    def test_the_images_differ_already(self) -> None:
        self.put("srv/.env", "NODE_IMAGE=node:v0\n")
        self.assertRegex(self.read_line(self.hook), "^warning .*image with node:v0: write node:v1 ")
        self.put("srv/.env", "NODE_IMAGE=node:v1\n")
        self.assert_no_risk(self.hook)

    def test_the_file_does_not_use_the_variable(self) -> None:
        for image in ("node:v1", "${IMAGE:-node:v1}", "${NODE_IMAGE_2:-node:v1}"):
            self.put("srv/a.yml", image)
            self.assertRegex(self.read_line(self.hook), r"^warning .*write image: \$\{NODE_IMAGE\}")
        for image in ("${NODE_IMAGE}", "$NODE_IMAGE", "${NODE_IMAGE:-node:v0}"):
            self.put("srv/a.yml", image)
            self.assert_no_risk(self.hook)

    def test_the_hook_cannot_write_its_file(self) -> None:
        hook = f"{self.script} node {self.root}/srv/other.env"
        self.assertRegex(self.read_line(hook), "^warning the hook cannot update")
        self.put("srv/other.env", "")
        self.assert_no_risk(hook)

    def test_compose_cannot_be_asked(self) -> None:
        self.put("bin/docker", "#!/bin/sh\nexit 1\n", 0o755)
        self.assertRegex(self.read_line(self.hook), "^note .*--no-recreate")
        self.put("bin/docker", DOCKER, 0o755)
        self.assert_no_risk(self.hook)

    def test_a_container_without_compose(self) -> None:
        self.container["Config"]["Labels"] = {}
        self.assert_no_risk("")
