"""The same with containers (reboot.py): each node is one of a dockerd of the test's own, on the host's network and with its
home on the host. Its image holds sekaid and nothing else; the agents replace it by the next one in turn.

    STAGGER=build/dev/stagger python3 -m tests.real.reboot_docker [--validators N] [--block-time TIME]
"""
from pathlib import Path

from tests.support.docker_engine import Engine, Missing
from tests.real.real_fleet import RealFleet, RealHost
from tests.support.net import skip
from tests.real.reboot import main

IMAGE = 'FROM scratch\nCOPY sekaid /\nENTRYPOINT ["/sekaid", "start", "--moniker", "{}"]\n'


class DockerHost(RealHost):
    def make_binary(self, folder, version):
        """It is the image's."""

    def runtime(self):
        return ["driver = docker", "[docker]", f"container = {self.container()}", f"socket = {self.fleet.engine.path}"]

    def container(self):
        return f"node{self.number}"

    def start(self):
        home = str(self.fleet.net.home_of(self.number))
        self.fleet.engine.create(self.container(), "sekaid:v1", Cmd=["--home", home], HostConfig={
            "NetworkMode": "host", "Binds": [f"{home}:{home}"], "RestartPolicy": {"Name": "unless-stopped"}})
        self.fleet.engine.run(self.container())
        super().start()

    def end(self):
        super().end()
        self.fleet.engine.ask("DELETE", f"/containers/{self.container()}?force=1")

    def reboot(self, version):
        return super().reboot(f"sekaid:{version}")


class DockerFleet(RealFleet):
    host_class = DockerHost

    def __enter__(self):
        self.engine = Engine()
        try:
            self.engine.start()
            sekaid = Path(self.net.program).read_bytes()
            for version in ("v1", *self.versions):
                self.engine.build(f"sekaid:{version}", IMAGE.format(version), {"sekaid": sekaid})
            return super().__enter__()
        except BaseException as error:
            self.engine.close()
            if isinstance(error, Missing):
                skip(error)
            raise

    def __exit__(self, *what):
        try:
            super().__exit__(*what)
        finally:
            self.engine.close()


if __name__ == "__main__":
    main(DockerFleet)
