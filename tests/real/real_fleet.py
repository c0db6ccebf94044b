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

    def version(self):
        try:
            return ask(self.fleet.url(self.number), "status")["node_info"]["moniker"]
        except GONE:
            return None


class RealFleet(Fleet):
    net_class, host_class = RealNet, RealHost
