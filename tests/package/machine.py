"""A minimal Debian for tests, with only its required packages and the given ones. Once booted, it
runs systemd as its first process.

    with Machine("systemd-sysv", "polkitd") as machine:     # release="trixie", architecture="arm64"
        machine.run("apt-get", "install", ...)  # as root, in its files; the status must be 0
        machine.root                            # where its files lie
        machine.boot()                          # from here on it has processes, a network and cgroups of its own
        machine.run("systemctl", "status")
        machine.halt()                          # and whatever has changed since boot() is forgotten; boot(folder) keeps it there

It takes root, mmdebstrap and a mirror of Debian's packages; without them the test is skipped. Of
this machine systemd sees nothing that it could change: /sys and /proc/sys are read-only, and it
lacks the capabilities for clock, modules and devices. Its cgroups lie in one of their own, which
goes with it.
"""

import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path
from unittest import SkipTest

from tests.support.net import poll

SOURCES = [
    path
    for path in map(Path, ("/etc/apt/sources.list.d/debian.sources", "/etc/apt/sources.list"))
    if path.exists() and path.read_text().strip()
]
DEBIAN = "http://deb.debian.org/debian"
VARIABLES = (
    "env",
    "-i",
    "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "DEBIAN_FRONTEND=noninteractive",
    "STAGGER_CONFIG=/etc/stagger/agent.conf",
)
CHROOT = (
    'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && cd "$0" && exec chroot . "$@"'
)
# $1 is the name of its cgroup, which becomes the root of those that it sees.
BOOT = """mount -t cgroup2 cgroup2 mnt
mkdir "mnt/$1"
echo $$ > "mnt/$1/cgroup.procs"
umount mnt
exec unshare --mount --cgroup --pid --fork --kill-child $NETWORK --uts --ipc sh -ec "$2"
"""
FIRST = """if [ "$CHANGES" ]; then mount --bind "$CHANGES" mnt; else mount -t tmpfs changes mnt; fi
mkdir -p mnt/upper mnt/work mnt/root
mount -t overlay overlay -o lowerdir=.,upperdir=mnt/upper,workdir=mnt/work mnt/root
[ ! "$SHARED" ] || { mkdir -p mnt/root/srv/net && mount --bind "$SHARED" mnt/root/srv/net; }
cd mnt/root
mount -t proc -o nosuid,nodev,noexec proc proc
for name in sys sysrq-trigger irq bus fs; do
    [ ! -e proc/$name ] || { mount --bind proc/$name proc/$name && mount -o remount,bind,ro proc/$name; }
done
mount --bind proc/sys/net proc/sys/net && mount -o remount,bind,rw proc/sys/net # of its own network
mount -t sysfs -o ro,nosuid,nodev,noexec sysfs sys
mount -t cgroup2 -o nosuid,nodev,noexec cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 dev dev
for name in null zero full random urandom tty; do
    : > dev/$name
    mount --bind /dev/$name dev/$name
done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
mount -t tmpfs -o mode=755 run run
pivot_root . mnt
cd /
umount -l mnt
caps=-all
for name in audit_write chown dac_override dac_read_search fowner fsetid ipc_owner kill lease linux_immutable net_admin net_bind_service \\
    net_broadcast net_raw setfcap setgid setpcap setuid sys_admin sys_boot sys_chroot sys_nice sys_ptrace sys_resource; do
    caps=$caps,+$name
done
exec env -i container=test PATH=/usr/sbin:/usr/bin:/sbin:/bin setpriv --bounding-set $caps /lib/systemd/systemd --log-target=journal
"""
# Removes the machine's cgroups, which works only after its processes have exited.
FORGET = (
    'mount -t cgroup2 cgroup2 mnt && [ ! -e "mnt/$1" ] || '
    'find "mnt/$1" -depth -type d -exec rmdir {} +'
)


def wrap_in_mount_namespace(*words):
    """Returns an unshare command line that runs `words` with private mounts."""
    return ["unshare", "--mount", "--propagation", "private", *words]


class Machine:
    def __init__(self, *packages, release="bookworm", architecture=""):
        self.packages, self.release, self.architecture = packages, release, architecture
        self.holder, self.first = None, 0

    def __enter__(self):
        if os.geteuid() or not shutil.which("mmdebstrap"):
            raise SkipTest("it takes root and mmdebstrap")
        self.folder = tempfile.TemporaryDirectory(prefix="stagger-clean-")
        self.tree, self.group = Path(self.folder.name) / "root", Path(self.folder.name).name
        self.root = self.tree
        words = [
            "mmdebstrap",
            "--variant=minbase",
            f"--include={','.join(['apt', *self.packages])}",
            self.release,
            self.tree,
        ]
        words += SOURCES[:1] if self.release == "bookworm" else [DEBIAN]
        words += [f"--architectures={self.architecture}"] if self.architecture else []
        # merge /usr as Debian's installer does, because the upgrade to the next release cannot do
        # it on an overlay
        words += (
            ['--setup-hook=/usr/share/mmdebstrap/hooks/merged-usr/setup00.sh "$1"']
            if self.release == "bullseye"
            else []
        )
        done = subprocess.run(
            words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
        )
        if done.returncode:
            self.folder.cleanup()
            raise SkipTest(f"no Debian can be made here: {done.stdout[-500:]}")
        return self

    def __exit__(self, *why):
        self.halt()
        self.folder.cleanup()

    def boot(self, changes="", shared=""):
        """Boots systemd. Changes persist in the folder `changes`, if given. With `shared`, that
        folder becomes /srv/net and the machine uses the caller's network."""
        self.holder = subprocess.Popen(
            wrap_in_mount_namespace("sh", "-ec", BOOT, "sh", self.group, FIRST),
            cwd=self.tree,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
            env={
                **os.environ,
                "CHANGES": str(changes),
                "SHARED": str(shared),
                "NETWORK": "" if shared else "--net",
            },
        )
        poll(self.is_up, "systemd is up", 300, 0.5)

    def halt(self):
        """Kills the machine, as a power failure would, and removes its cgroups."""
        if self.first:
            os.kill(self.first, signal.SIGKILL)  # and with it all of its processes
        if self.holder:
            self.holder.kill()
            self.holder.communicate()
            forget = wrap_in_mount_namespace("sh", "-ec", FORGET, "sh", self.group)
            poll(
                lambda: (
                    subprocess.run(
                        forget, cwd=self.tree, stderr=subprocess.DEVNULL, check=False
                    ).returncode
                    == 0
                ),
                "its cgroups are gone",
                again_s=0.2,
            )
        self.root, self.holder, self.first = self.tree, None, 0

    def is_up(self):
        """Returns whether systemd has finished booting. Skips the test if it cannot boot here."""
        if self.holder.poll() is not None:
            raise SkipTest(f"systemd cannot be booted here: {self.holder.stderr.read()}")
        children = (
            Path(f"/proc/{self.holder.pid}/task/{self.holder.pid}/children").read_text().split()
        )
        if not children or Path(f"/proc/{children[0]}/comm").read_text() != "systemd\n":
            return False
        self.first = int(children[0])
        self.root = Path(f"/proc/{self.first}/root")
        return self.ask("systemctl", "is-system-running").stdout in ("running\n", "degraded\n")

    def ask(self, *words, network=""):
        """Runs a command as root in the machine, and returns the finished process. `network` is the
        file of a different network namespace to use."""
        inside = wrap_in_mount_namespace(
            "--pid", "--fork", "--kill-child", "sh", "-ec", CHROOT, self.root
        )
        if self.first:
            inside = [
                "nsenter",
                "--target",
                self.first,
                "--mount",
                "--pid",
                f"--net={network}" if network else "--net",
                "--uts",
                "--ipc",
                "--cgroup",
                "--root",
                "--wd",
            ]
        return subprocess.run(
            [str(word) for word in [*inside, *VARIABLES, *words]],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )

    def run(self, *words, network=""):
        """Runs a command like ask(), fails unless it succeeds, and returns its output."""
        done = self.ask(*words, network=network)
        if done.returncode:
            raise AssertionError(f"{words}: status {done.returncode}\n{done.stdout[-3000:]}")
        return done.stdout
