"""A fleet of tests/fleet whose nodes are real sekaid."""

from tests.fleet.fleet import Fleet, Host
from tests.support.net import GONE, ask
from tests.real.network import RealNet


class RealHost(Host):
    """Its versions are one sekaid under several names, which /status gives as the moniker."""

    def make_binary(self, folder, version):
        folder.mkdir(parents=True)
        path = folder / "node"
        path.write_text(f'#!/bin/sh\n[ "$1" != version ] || exec "{self.fleet.net.program}" version\n'
                        f'exec "{self.fleet.net.home_of(self.number)}/run" {version}\n')
        path.chmod(0o700)

    def configure(self, settings):
        """The configuration ends with its hooks. One more notes when the agent stops the node."""
        super().configure(settings)
        (self.dir / "stops").touch()
        with self.conf.open("a") as conf:
            conf.write(f"pre_stop = sh -c 'date +%s.%N >>{self.dir}/stops'\n")

    def version(self):
        try:
            return ask(self.fleet.url(self.number), "status")["node_info"]["moniker"]
        except GONE:
            return None


class RealFleet(Fleet):
    net_class, host_class = RealNet, RealHost

    def list_stops(self):
        return {
            self.net.address(host.number): [*map(float, (host.dir / "stops").read_text().split())]
            for host in self.hosts
        }
