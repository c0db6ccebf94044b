"""A container whose real simd exits at each start, next to a spare, in a real Docker Engine. The
container has the restart policy `always`, and must stay down when the Engine restarts. The test
needs root.

    pytest -s tests/real/test_spare_docker.py
"""

import os
import shutil
import subprocess

import pytest

from tests.real.boots import ContainerHost
from tests.real.driver_hosts import (
    PATIENCE_S,
    CommandHost,
    VotingNet,
    start_hosts,
    start_supervisors,
)
from tests.real.network import HOST, P2P_PORT, set_values
from tests.support.net import poll

STATE = "data/priv_validator_state.json"
pytestmark = pytest.mark.own_process


def start_spare(net, original):
    home, port = net.dir / "spare", net.base_port + net.count
    for folder in ("config", "data"):
        shutil.copytree(original / folder, home / folder)
    (home / "config/node_key.json").unlink()
    (home / "config/app.toml.whole").rename(home / "config/app.toml")
    set_values(
        home / "config/config.toml",
        {
            ("rpc", "laddr"): f'"tcp://{HOST}:{port}"',
            ("p2p", "laddr"): f'"tcp://{HOST}:{port + P2P_PORT}"',
        },
    )
    words = [net.program, "start", "--home", home]
    return subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def test_a_crashing_container_stays_down_next_to_a_spare():
    kinds = [CommandHost, CommandHost, CommandHost, ContainerHost]
    with (
        start_supervisors(kinds, ["simd-0.50"]) as supervisors,
        start_hosts(VotingNet("cosmos", 4, "--external-nodes"), kinds, supervisors) as hosts,
    ):
        host, engine = hosts[-1], supervisors.engine
        host.set_up("--others", host.net.urls[0])
        host.resume_agent()
        host.await_rest()
        settings = host.home / "config/app.toml"
        whole = shutil.copy(settings, f"{settings}.whole")
        settings.write_text("[broken")
        os.kill(engine.container(host.container)["State"]["Pid"], 9)
        poll(lambda: engine.container(host.container)["RestartCount"] > 2, "it loops", PATIENCE_S)
        state = (host.home / STATE).read_text()
        with start_spare(host.net, host.home) as spare:
            try:
                poll(
                    lambda: host.read_status()["runtime"]["lift_boot_bar"],
                    "status says that a boot starts nothing",
                    PATIENCE_S,
                    0.5,
                )
                assert host.read_policy() == "no"
                shutil.copy(whole, settings)
                host.boot()
                assert not host.is_node_started()
                host.resume_agent()
                host.net.next_blocks(5)
                assert not host.is_node_started() and (host.home / STATE).read_text() == state
            finally:
                spare.kill()
        host.type("unpause", "--wait")
        poll(lambda: host.read_policy() == "always", "the policy is back", PATIENCE_S, 0.5)
        host.await_rest()
