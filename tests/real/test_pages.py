"""Three outages of real simd within ten minutes are three pages and three ends.

The host is that of test_old_unit.py, with cosmovisor in the node's unit. The agent leaves the node
there, or takes it over with the driver `process`. The test needs root and mmdebstrap.

    pytest -s tests/real/test_pages.py
"""

import shutil
import time

import pytest

from tests.real.peers import peer
from tests.real.test_old_unit import HOME, PATIENCE_S, UNIT, Host, make_image  # noqa: F401
from tests.support.net import STAGGER, poll

OUTAGES = 3
NEWS = "/var/lib/stagger/news"
PAGER = f"""#!/bin/sh
echo "$STAGGER_NEWS_LEVEL|$STAGGER_NEWS_STATE|$STAGGER_NEWS_BEGAN|$STAGGER_NEWS_LINE" >>{NEWS}
"""
COSMOVISOR_UNIT = UNIT.replace(
    "ExecStart=/usr/local/bin/simd",
    f"Environment=DAEMON_NAME=simd DAEMON_HOME={HOME}\nExecStart=/usr/local/bin/cosmovisor run",
)


def put_node_under_cosmovisor(host):
    root = host.machine.root
    shutil.copy(peer("cosmovisor"), root / "usr/local/bin/cosmovisor")
    (root / "etc/systemd/system/simd.service").write_text(COSMOVISOR_UNIT)
    host.shell(
        f"DAEMON_NAME=simd DAEMON_HOME={HOME} cosmovisor init /usr/local/bin/simd; "
        "chown -R node: /var/lib/node; systemctl daemon-reload; systemctl enable --now simd"
    )


def add_pager(host):
    pager = host.machine.root / "usr/local/bin/pager"
    pager.write_text(PAGER)
    pager.chmod(0o755)
    with (host.machine.root / "etc/stagger/agent.conf").open("a") as settings:
        settings.write("\n[notify]\ncommand = /usr/local/bin/pager\n")


@pytest.fixture(name="host", params=["process", "systemd"])
def boot_host(image, request):
    image.boot()
    host = Host(image)
    host.shell(
        "for home in /srv/other?; do systemd-run -E HOME=/root simd start --home $home; done"
    )
    put_node_under_cosmovisor(host)
    host.await_signatures()
    host.install(STAGGER)
    host.shell(f"stagger setup --yes --runtime {request.param} --node-home {HOME}")
    add_pager(host)
    is_taken_over = request.param == "process"
    host.shell("stagger setup --start --yes" if is_taken_over else "systemctl enable --now stagger")
    host.await_signatures()
    host.await_verdict("OK", PATIENCE_S)
    yield host
    print(image.ask("sh", "-c", f"cat {NEWS}; stagger status").stdout)
    image.halt()


def read_news(host):
    """Returns the level, the state and the alert's id of each message."""
    news = host.machine.root / NEWS[1:]
    return [line.split("|")[:3] for line in news.read_text().splitlines()] if news.exists() else []


def list_pages(host):
    return [began for level, _, began in read_news(host) if level == "critical"]


def list_ended_pages(host):
    ended = {began for _, state, began in read_news(host) if state == "over"}
    return [began for began in list_pages(host) if began in ended]


def signal_node(host, name):
    host.shell(
        "for process in /proc/[0-9]*; do "
        "if grep -qsx simd $process/comm && [ $(stat -c %U $process) = node ]; then "
        f"kill -{name} ${{process#/proc/}}; fi; done"
    )


def test_three_outages_are_three_pages_and_three_ends(host):
    """Each outage follows the previous one's end at once, so a faster host only crowds them."""
    began = time.monotonic()
    for count in range(1, OUTAGES + 1):
        signal_node(host, "STOP")
        poll(lambda due=count: len(list_pages(host)) >= due, "a page", PATIENCE_S, 1)
        print(f"page {count} after {time.monotonic() - began:.0f} s")
        signal_node(host, "CONT")
        poll(lambda due=count: len(list_ended_pages(host)) >= due, "its end", PATIENCE_S, 1)
        print(f"end {count} after {time.monotonic() - began:.0f} s")
    host.await_verdict("OK", PATIENCE_S)
    assert list_pages(host) == list_ended_pages(host)
    assert len(set(list_pages(host))) == len(list_pages(host)) == OUTAGES
