"""Tests a new version that signs, and exits eight seconds after each start. Its turn is over by
then, but the previous version must still return.

    STAGGER=build/dev/stagger python3 -m tests.fleet.late_exit
"""

from pathlib import Path

from tests.fleet.fleet import Fleet, Host, Refusal
from tests.fleet.place import Place, own_world
from tests.support.net import need_stagger, poll

VERSION, LIVES_S = "v2", 8


class ExitsHost(Host):
    def make_binary(self, folder: Path, version: str) -> None:
        super().make_binary(folder, version)
        if version == VERSION:
            path = folder / "node"
            path.write_text(
                path.read_text().replace("exec ", f"(sleep {LIVES_S}; kill -9 $$) &\nexec ")
            )


class ExitsFleet(Fleet):
    host_class = ExitsHost


def main() -> None:
    need_stagger()
    own_world()
    with (
        Place(4, cables=False) as place,
        ExitsFleet(place, "1s", [VERSION], patience_s=500) as fleet,
    ):
        fleet.wait_all_sign()
        host = fleet.hosts[0]
        try:
            host.reboot(VERSION)
            host.wait_done()
        except Refusal as refusal:  # on a slow machine it exits before it has signed
            assert "gave-up" in str(refusal), refusal
        poll(
            lambda: host.talk({"command": "status"})["gave_up"],
            "the version is given up",
            fleet.patience_s,
            0.1,
        )
        poll(lambda: host.version() == "v1", "the previous version runs", fleet.patience_s, 0.1)
        fleet.wait_all_sign()
        fleet.replay()


if __name__ == "__main__":
    main()
