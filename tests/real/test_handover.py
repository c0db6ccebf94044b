"""`stagger setup --start` and `--give-back` with the built package, under real systemd, with real
cosmovisor and simd (validator_host.py). Each test gets a fresh host, and fails if two nodes have
ever run on it at once.

    pytest -s tests/real/test_handover.py
"""

import itertools
import json
import shutil
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from tests.package.scratch import packages
from tests.real.advice import list_commands
from tests.real.network import HOST, P2P_PORT, set_values
from tests.real.scenario_net import GRPC_PORT, OURS, wait_until
from tests.real.validator_host import AGENT, HOME, OLD_UNIT, UNIT, ValidatorHost, make_world
from tests.support.net import dies_with_me
from tests.support.spare import read_signed_height

START, GIVE_BACK = "stagger setup --start --yes", "stagger setup --give-back --yes"
REMOVE = "apt-get remove -qq -o Dpkg::Use-Pty=0 stagger"
FAILURE, ANY = range(1, 126), range(126)  # exit statuses
KILLED = 137
SLOW_S = 100
SPARE = 9  # its ports are those of a node with this number
DROP_IN = f"/etc/systemd/system/{AGENT}.d/own.conf"


@pytest.fixture(scope="module", name="world")
def make_package_and_world():
    """Builds the package first, since Debian's mirror cannot be reached from the world."""
    package = packages()[0]
    with make_world() as (image, net):
        yield image, net, package


@pytest.fixture(name="bare_host")
def boot_host(world):
    with ValidatorHost(*world) as host:
        yield host
        host.explain_failure()


@pytest.fixture(name="host")
def install_next_to_cosmovisor(bare_host):
    bare_host.start_old_unit()
    bare_host.install()
    return bare_host


def take_over(host):
    host.type(f"{START} {host.options}")
    host.expect_signing_under(AGENT)


def give_back(host):
    host.type(GIVE_BACK)
    host.expect_signing_under(OLD_UNIT)


def expect_complete_bar(host):
    """Checks that no command of habit reaches the node through its old unit, or seems to."""
    node = host.find_node()
    for verb in ("start", "restart", "stop"):
        assert host.ask(f"systemctl {verb} {OLD_UNIT}").returncode != 0, f"{verb} is accepted"
    host.shell(f"systemd-run --wait -p Requires={OLD_UNIT} -p After={OLD_UNIT} true")
    assert host.show_unit(OLD_UNIT, "ActiveState") == "inactive"
    assert host.find_node() == node


def describe_services(host):
    return host.shell(
        "find /etc/systemd/system /etc/stagger ! -type d -printf '%p %T@\\n' | sort; "
        f"systemctl show -p MainPID -p UnitFileState {AGENT} {OLD_UNIT}"
    )


def await_new_node(host, old):
    return wait_until(lambda: host.watch.list_nodes().keys() - {old}, "a new node", 0.05).pop()


def type_printed_lines(host, said, statuses=range(1)):
    for command in list_commands(said, host.is_program):
        host.type(command, statuses)


# --- there and back ---


def test_a_job_that_stops_the_old_unit_needs_a_yes(host):
    host.shell("mkdir -p /etc/cron.d")
    host.put("/etc/cron.d/snapshot", f"0 3 * * * root systemctl stop {OLD_UNIT}; true\n")
    before = describe_services(host)
    assert "/etc/cron.d/snapshot" in host.type(
        f"stagger setup --start --json {host.options}", range(2, 3)
    )
    assert describe_services(host) == before
    take_over(host)


def test_one_command_takes_the_node_over_and_one_gives_it_back(host):
    before = describe_services(host)
    host.type(f"{START} {host.options} --dry-run")
    assert describe_services(host) == before
    host.type(f"stagger setup --start {host.options}")
    signed = read_signed_height(host.locate(HOME))
    assert signed >= host.net.head() - 2, "it has ended before the validator signs"
    host.expect_signing_under(AGENT)
    expect_complete_bar(host)
    before, node = describe_services(host), host.find_node()
    host.type(START)
    host.type(f"{GIVE_BACK} --dry-run")
    assert (describe_services(host), host.find_node()) == (before, node)
    give_back(host)
    node = host.find_node()
    host.type(GIVE_BACK)
    said = host.type(REMOVE)
    assert "stays as it is" in said
    assert not list_commands(said, host.is_program), "nothing is left to give back"
    host.expect_signing_under(OLD_UNIT)
    assert host.find_node() == node


def test_a_unit_that_is_a_link(bare_host):
    """`systemctl disable` removes that link."""
    bare_host.start_old_unit(f"/opt/node/{OLD_UNIT}")
    bare_host.install()
    take_over(bare_host)
    give_back(bare_host)
    take_over(bare_host)
    type_printed_lines(bare_host, bare_host.type(REMOVE))
    bare_host.expect_signing_under(OLD_UNIT)


def test_the_way_back_needs_no_agent(host):
    take_over(host)
    host.shell(f"systemctl stop {AGENT}")
    give_back(host)


def test_the_way_back_is_refused_in_a_maintenance(host):
    take_over(host)
    host.type("stagger pause --force --reason work --wait")
    host.type(GIVE_BACK, FAILURE)
    host.shell(f"systemctl stop {AGENT}")
    host.type(GIVE_BACK, FAILURE)
    assert len(host.watch.first_seen) == 2 and not host.watch.list_nodes()


def test_both_ways_back_keep_a_patch(host):
    take_over(host)
    host.type(f"stagger reboot --now --to patch --file {host.bring_version('patch')} --wait")
    assert "trial" in host.type(GIVE_BACK, FAILURE)
    wait_until(lambda: not json.loads(host.shell("stagger status --json"))["trial"], "it passes", 2)
    give_back(host)
    assert host.read_version() == "patch"
    take_over(host)
    type_printed_lines(host, host.type(REMOVE))
    host.expect_signing_under(OLD_UNIT)
    assert host.read_version() == "patch"


# --- the rest of the host ---


def test_no_take_over_stops_a_service_that_depends_on_the_old_unit(host):
    ties = {
        "feeder": f"Requires={OLD_UNIT}",
        "bound": f"BindsTo={OLD_UNIT}",
        "relay": "PartOf=feeder.service",
        "watcher": f"Wants={OLD_UNIT}",
        "beyond": "PartOf=idle.service",
    }
    for name, tie in (ties | {"idle": f"PartOf={OLD_UNIT}"}).items():
        unit = f"[Unit]\n{tie}\n[Service]\nExecStart=/bin/sleep infinity\n"
        host.put(f"/etc/systemd/system/{name}.service", unit)
    host.shell(f"systemctl start {' '.join(ties)}")
    before, node = describe_services(host), host.find_node()
    said = host.type(f"{START} {host.options}", range(2, 3))
    assert {name for name in ties if f"{name}.service" in said} == {"feeder", "bound", "relay"}
    assert (describe_services(host), host.find_node()) == (before, node)
    assert {host.show_unit(name, "ActiveState") for name in ties} == {"active"}
    type_printed_lines(host, said)
    take_over(host)
    host.shell("systemctl start feeder relay")
    host.type(START)
    assert {host.show_unit(name, "ActiveState") for name in ties if name != "bound"} == {"active"}


def test_the_bar_stays_out_of_the_agents_service(host):
    """First `setup` meets a barred unit, and then a host has the line that 0.6.0 has copied."""
    take_over(host)
    host.shell(f"systemctl stop {AGENT}; kill {host.find_node()}; rm /etc/stagger/agent.conf")
    wait_until(lambda: not host.watch.list_nodes(), "the node exits")
    take_over(host)
    dropin = f"/etc/systemd/system/{AGENT}.d/setup.conf"
    spoil = f"sed -i '1a [Unit]\\nConditionPathExists=!/' {dropin}; systemctl daemon-reload"
    host.shell(spoil)
    host.install()
    wait_until(lambda: host.show_unit(AGENT, "ActiveState") == "active", "the agent is back")
    host.shell(f"{spoil}; systemctl restart {AGENT}")
    said = host.type("stagger status", FAILURE)
    assert dropin in said
    host.type(START)
    host.expect_signing_under(AGENT)


def test_a_transient_unit(bare_host):
    host = bare_host
    host.shell(
        f"systemd-run --unit passing --uid node -p LimitNOFILE=50000 simd start --home {HOME}"
    )
    host.net.wait_signing()
    host.install()
    assert "transient" in host.type(f"stagger setup --yes {host.options}", FAILURE)
    assert "--give-back" not in host.type(f"{START} --runtime process {host.options}")
    host.expect_signing_under(AGENT)
    assert host.show_unit(AGENT, "LimitNOFILE") == "50000"
    assert not host.locate("/etc/systemd/system/passing.service.d").exists()
    assert "no unit starts the node" in host.type(GIVE_BACK, FAILURE)
    host.put(f"/etc/systemd/system/{OLD_UNIT}", UNIT)
    give_back(host)


def test_both_ways_back_leave_roots_command_a_file_of_roots(bare_host):
    host, binary = bare_host, "/usr/local/bin/simd"
    unit = UNIT.replace("cosmovisor run", "simd").replace("Environment=DAEMON_", "#")
    host.put(f"/etc/systemd/system/{OLD_UNIT}", unit)
    host.shell(f"systemctl enable --now {OLD_UNIT}")
    host.expect_signing_under(OLD_UNIT)
    host.install()
    current = f"{HOME}/cosmovisor/current/bin/simd"
    for leave in (GIVE_BACK, REMOVE):
        host.type(f"{START} --runtime process {host.options}")
        host.shell(f"cp -p {current} /srv/next; echo >>/srv/next; mv /srv/next {current}")
        said = host.type(leave)
        if leave == REMOVE:
            type_printed_lines(host, said)
        host.expect_signing_under(OLD_UNIT)
        assert host.shell(f"stat -c '%F %U %a' {binary}") == "regular file root 755\n"
        host.shell(f"cmp {binary} {current}")


# --- interruptions ---


def kill_at_line(host, command, number):
    """Runs a command, and kills it when it is about to print this line, as it does before each
    step. Returns whether it got that far."""
    done = host.ask(
        "touch /run/said; strace -f -o /dev/null -P /run/said -e trace=write "
        f"-e inject=write:signal=KILL:when={number} {command} >/run/said 2>&1"
    )
    said = host.locate("/run/said").read_text()
    print(f"{command}, line {number}: status {done.returncode} after {said.splitlines()[-2:]}")
    assert done.returncode in (0, KILLED), said
    return done.returncode == KILLED


def test_the_same_command_finishes_after_a_kill_at_each_step(host):
    host.type(f"stagger setup --yes {host.options}")
    for number in itertools.count(1):
        kills = 0
        for command, unit in ((START, AGENT), (GIVE_BACK, OLD_UNIT)):
            if kill_at_line(host, command, number):
                kills += 1
                host.type(command)
            host.expect_signing_under(unit)
            if unit == AGENT:
                expect_complete_bar(host)
        if not kills:
            break
    assert number > 4, "the commands have printed too few steps"


@pytest.mark.parametrize("command", [START, GIVE_BACK])
def test_a_lost_terminal_does_not_interrupt_the_steps(host, command):
    """`script` has the other end of the terminal, as sshd does."""
    host.type(f"stagger setup --yes {host.options}")
    if command == GIVE_BACK:
        take_over(host)
    node = host.find_node()
    host.shell(
        f"tail -f /dev/null | script -qec '{command}' /dev/null >/dev/null 2>&1 & "
        f"while [ -e /proc/{node} ]; do sleep 0.01; done; kill -KILL $!"
    )
    wait_until(lambda: not host.watch.list_processes(rb"stagger\0setup\0"), "the command ends")
    host.expect_signing_under(AGENT if command == START else OLD_UNIT)


# --- nodes and agents that do not start well ---


@pytest.mark.parametrize(
    ("setting", "cause"),
    [
        (f"ReadOnlyPaths={HOME}/data/state.db", "read-only"),
        ("ExecStartPre=/bin/false", AGENT),
        ("ExecStartPre=/bin/sh -c 'echo first; echo last; sleep 1; false'", "running: last;"),
    ],
    ids=["node_exits", "service_fails", "service_says_why"],
)
def test_a_failed_take_over_gives_the_node_back(host, setting, cause):
    host.put(DROP_IN, f"[Service]\n{setting}\n")
    assert cause in host.type(f"{START} {host.options}", FAILURE).lower()
    host.expect_signing_under(OLD_UNIT)
    host.shell(f"rm {DROP_IN}; systemctl daemon-reload")
    take_over(host)


def test_a_failed_take_over_says_that_a_node_without_a_unit_is_down(host):
    take_over(host)
    give_back(host)
    host.shell(
        f"systemctl disable --now {OLD_UNIT}; runuser -u node -- setsid -f "
        f"{HOME}/cosmovisor/current/bin/simd start --home {HOME} >/dev/null 2>&1 </dev/null"
    )
    wait_until(lambda: host.ask("stagger chain status").returncode == 0, "it answers", 1)
    host.put(DROP_IN, "[Service]\nEnvironmentFile=/etc/stagger/missing.env\n")
    said = host.type(START, FAILURE)
    assert "the node is down" in said
    assert "environment file" in said
    assert "still runs" not in said
    host.shell(f"rm {DROP_IN}")
    take_over(host)


def test_the_driver_changes_back_to_the_unit_but_not_during_work(host):
    take_over(host)
    host.type("stagger pause --force --reason disk --wait")
    config = host.shell("cat /etc/stagger/agent.conf")
    assert "nothing was changed" in host.type(f"{START} --runtime systemd", FAILURE)
    assert host.shell("cat /etc/stagger/agent.conf") == config
    host.type("stagger unpause --wait")
    host.type("stagger wait --for idle")
    host.type("stagger setup --yes --runtime systemd")
    assert "not restarted" not in host.type(START)
    node = host.find_node()
    assert host.watch.list_nodes() == {node: OLD_UNIT}
    host.type("stagger reboot --now --wait")
    host.net.wait_signing()
    assert list(host.watch.list_nodes().values()) == [OLD_UNIT]
    assert host.find_node() != node
    assert not host.watch.overlaps


def test_a_slow_node_is_waited_for(host):
    """A frozen node looks like one that loads a large state: it lives, and its RPC is closed."""
    old = host.find_node()
    with ThreadPoolExecutor() as pool:
        command = pool.submit(host.type, f"{START} {host.options}")
        node = await_new_node(host, old)
        host.shell(f"kill -STOP {node}")
        with pytest.raises(TimeoutError):
            command.result(SLOW_S)
        host.shell(f"kill -CONT {node}")
        command.result()
    host.expect_signing_under(AGENT)
    assert host.find_node() == node


# --- a key that signs elsewhere ---


@contextmanager
def run_spare(host):
    """Runs a second node with the validator's key outside of the host, whose own node is down."""
    net, home = host.net, host.changes / "spare"
    for folder in ("config", "data"):
        shutil.copytree(host.locate(HOME) / folder, home / folder)
    (home / "config/node_key.json").unlink()
    port = net.base_port + SPARE
    addresses = {("rpc", "laddr"): port, ("p2p", "laddr"): port + P2P_PORT}
    set_values(
        home / "config/config.toml",
        {name: f'"tcp://{HOST}:{number}"' for name, number in addresses.items()},
    )
    set_values(home / "config/app.toml", {("grpc", "address"): f'"{HOST}:{port + GRPC_PORT}"'})
    with subprocess.Popen(
        [net.program, "start", "--home", home],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        preexec_fn=dies_with_me,  # noqa: PLW1509 (it must not outlive a killed test)
    ) as spare:
        try:
            net.wait_signing()
            nodes = set(host.watch.first_seen)
            yield
            net.wait_signing()
            assert set(host.watch.first_seen) == nodes, "a node has started next to the spare"
        finally:
            spare.kill()


def test_start_starts_no_node_whose_key_signs_elsewhere(host):
    host.type(f"stagger setup --yes {host.options}")
    host.shell(f"systemctl stop {OLD_UNIT}")
    with run_spare(host):
        assert "on a different host" in host.type(START, FAILURE)


def test_no_way_back_starts_a_node_whose_key_signs_elsewhere(host):
    """First the agent is stopped and knows of no spare, and then it holds the node down."""
    take_over(host)
    host.shell(f"systemctl stop {AGENT}; kill {host.find_node()}")
    wait_until(lambda: not host.watch.list_nodes(), "the node exits")
    with run_spare(host):
        assert "on a different host" in host.type(GIVE_BACK, FAILURE)
        host.shell(f"systemctl start --no-block {AGENT}")
        wait_until(lambda: "elsewhere" in host.ask("stagger status").stdout, "the alarm", 2)
        assert "on a different host" in host.type(GIVE_BACK, FAILURE)
        said = host.type(REMOVE)
        assert "on a different host" in said
        type_printed_lines(host, said, ANY)


# --- downtime ---


def measure_downtime(host, line):
    """Types a line, and returns for how many seconds the node's RPC was closed."""

    def is_open():
        with socket.socket() as probe:
            return probe.connect_ex((HOST, host.net.base_port + OURS)) == 0

    with ThreadPoolExecutor() as pool:
        command = pool.submit(host.type, line)
        wait_until(lambda: not is_open(), "the node stops", 0.02)
        began = time.monotonic()
        wait_until(is_open, "the node answers", 0.02)
        seconds = time.monotonic() - began
        command.result()
    host.expect_signing_under(AGENT)
    give_back(host)
    return seconds


def test_the_take_over_is_as_quick_as_the_three_commands(host):
    """A busy machine only adds time, so the best of three rounds counts."""
    bar, disable, _ = json.loads(host.shell(f"stagger setup --yes --json {host.options}"))["next"]
    lines = {"by hand": f"{bar}\n{disable}\nsystemctl enable --now stagger", "--start": START}
    seconds = {name: [] for name in lines}
    for name, line in [*lines.items()] * 3:
        seconds[name].append(round(measure_downtime(host, line), 2))
    print(f"seconds of downtime: {seconds}")
    assert min(seconds["--start"]) <= min(seconds["by hand"]) + 2


# --- hosts as earlier releases have left them ---


def bar_start(host, unit):
    """Gives a unit the bar of 0.5.0, which still accepts a stop."""
    bar = "[Unit]\nRefuseManualStart=yes\nConditionPathExists=!/\n"
    host.put(f"/etc/systemd/system/{unit}.d/stagger.conf", bar)
    host.shell("systemctl daemon-reload")


def hand_over_by_hand(host, has_bar):
    """Types what 0.5.0 has advised, or without the bar what 0.4.0 has."""
    host.shell(f"stagger setup --yes {host.options}")
    if has_bar:
        bar_start(host, OLD_UNIT)
    host.shell(f"systemctl disable --now {OLD_UNIT}; systemctl enable --now {AGENT}")
    host.expect_signing_under(AGENT)


@pytest.mark.parametrize("has_bar", [False, True], ids=["0.4.0", "0.5.0"])
def test_an_earlier_host_gets_the_complete_bar_without_a_restart(host, has_bar):
    hand_over_by_hand(host, has_bar)
    node = host.find_node()
    host.install()
    host.type(START)
    expect_complete_bar(host)
    host.expect_signing_under(AGENT)
    assert host.find_node() == node
    give_back(host)


@pytest.mark.parametrize("is_node_down", [False, True], ids=["node_runs", "node_is_down"])
def test_a_host_whose_own_service_is_barred_is_mended(host, is_node_down):
    """The notes of 0.5.0 say to bar and disable stagger.service."""
    hand_over_by_hand(host, has_bar=True)
    bar_start(host, AGENT)
    host.shell(f"systemctl disable --now {AGENT}")
    assert host.show_unit(AGENT, "RefuseManualStart") == "yes"
    node = host.find_node()
    if is_node_down:
        host.shell(f"kill {node}")
        wait_until(lambda: not host.watch.list_nodes(), "the node exits")
    host.install()
    for command in ("stagger status", "stagger check"):
        assert f"{AGENT}.d/stagger.conf" in host.type(command, FAILURE)
    host.type(START)
    host.expect_signing_under(AGENT)
    expect_complete_bar(host)
    assert is_node_down or host.find_node() == node
