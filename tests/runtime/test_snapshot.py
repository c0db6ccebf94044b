"""Tests what becomes of a snapshot's archive in a node's home, with tests/node/snapshot_tool.c."""

import hashlib
import itertools
import os
import shutil
import stat
import subprocess
import tarfile
from pathlib import Path

import pytest

from tests.support.namespaces import can_unshare
from tests.support.snapshots import (
    COMPRESSIONS,
    Provider,
    Special,
    find_leftovers,
    make_archive,
    read_files,
)

TOOL, INJECTOR = os.environ.get("SNAPSHOT_TOOL", ""), os.environ.get("FAULT_INJECTOR", "")
KILLED, UNSUPPORTED = 137, 77
DATABASES = ("application.db", "blockstore.db", "state.db")
CONTRACT = "wasm/wasm/state/wasm/0a1b"
KEPT = {
    "config/config.toml": b'db_dir = "data"\n',
    "config/priv_validator_key.json": b"its key",
    "data/priv_validator_state.json": b'{"height": "900", "round": 0, "step": 3}',
    "data/upgrade-info.json": b'{"name": "v2", "height": 500}',
}
OLD = {f"data/{name}/1.ldb": b"old" for name in DATABASES} | {"data/cs.wal/wal": b"its votes"}
NEW = {f"data/{name}/2.ldb": name.encode() for name in DATABASES}
NOISE = {"data/state.db/3.ldb": os.urandom(600_000)}


def move(files, before, after):
    return {after + name.removeprefix(before): content for name, content in files.items()}


class Home:
    def __init__(self, folder: Path):
        self.folder, self.path, self.archive = folder, folder / "home", folder / "archive"
        self.put(KEPT | OLD)

    def put(self, files):
        for name, content in files.items():
            (self.path / name).parent.mkdir(parents=True, exist_ok=True)
            (self.path / name).write_bytes(content)

    def run(self, *words, before=(), **how):
        return subprocess.run(
            [*before, TOOL, self.path, *words], stdout=subprocess.PIPE, check=False, **how
        )

    def do(self, *words, **how):
        done = self.run(*words, **how)
        assert done.returncode == 0, done.stdout
        return done.stdout.decode().strip()

    def fetch(self, entries, compression="tar"):
        self.archive.write_bytes(make_archive(entries, compression))
        before = read_files(self.path)
        assert self.do("fetch", self.archive) == "ready" and read_files(self.path) == before

    def finish(self):
        """Returns the node's files with the snapshot that has arrived."""
        assert (self.do("load"), self.do("remove")) == ("loaded", "none")
        assert not find_leftovers(self.folder)
        return read_files(self.path)

    def load(self, entries, compression="tar"):
        self.fetch(entries, compression)
        return self.finish()

    def expect_refusal(self, cause, *words):
        before = read_files(self.path)
        done = self.run("fetch", *(words or [self.archive]))
        assert done.returncode == 1 and cause in done.stdout.decode(), done.stdout
        assert read_files(self.path) == before and not find_leftovers(self.folder)


@pytest.fixture(name="home")
def make_home(tmp_path):
    return Home(tmp_path)


@pytest.fixture(name="provider")
def start_provider(home):
    home.archive.write_bytes(make_archive(NEW | NOISE, "zst"))
    with Provider(home.archive) as provider:
        yield provider


# --- what providers publish ---


@pytest.mark.parametrize("compression", COMPRESSIONS)
def test_each_compression_is_read(home, compression):
    assert home.load(NEW | NOISE, compression) == KEPT | NEW | NOISE


def test_standard_input_is_read(home):
    home.do("fetch", "-", input=make_archive(NEW, "gz"))
    assert home.finish() == KEPT | NEW


@pytest.mark.parametrize("top", ["data/", "./data/", "", "./", "chain_123/", "home/.simd/data/"])
def test_the_databases_are_found(home, top):
    assert home.load(move(NEW, "data/", top)) == KEPT | NEW


@pytest.mark.parametrize("of_node", ["", "data/"])
@pytest.mark.parametrize("of_archive", ["", "data/"])
@pytest.mark.parametrize("top", ["", "chain_123/"])
@pytest.mark.parametrize("is_first", [False, True])
def test_the_contracts_go_where_the_node_has_them(home, of_node, of_archive, top, is_first):
    home.put({f"{of_node}{CONTRACT}.old": b"old"})
    contract = {of_archive + CONTRACT: b"code"}
    entries = contract | NEW if is_first else NEW | contract
    assert home.load(move(entries, "", top)) == KEPT | NEW | {of_node + CONTRACT: b"code"}


def test_a_node_gets_its_first_contracts(home):
    assert home.load(NEW | {CONTRACT: b"code"}) == KEPT | NEW | {CONTRACT: b"code"}


def test_db_dir_counts(home):
    settings = {"config/config.toml": b'db_dir = "blocks"\n'}
    home.put(settings | {"blocks/other": b"stays"})
    for name in DATABASES[1:]:
        (home.path / "data" / name).rename(home.path / "blocks" / name)
    moved = {
        name if "application" in name else name.replace("data/", "blocks/"): content
        for name, content in NEW.items()
    }
    assert home.load(NEW) == KEPT | settings | moved | {"blocks/other": b"stays"}


@pytest.mark.parametrize("name", ["data", "data/blockstore.db"])
def test_a_link_stays(home, name):
    link, disk = home.path / name, home.folder / "disk/folder"
    disk.parent.mkdir()
    link.symlink_to(link.rename(disk))
    home.load(NEW)
    assert link.is_symlink() and os.listdir(home.path / "data/blockstore.db") == ["2.ldb"]


# --- what is left out ---

UNWANTED = (
    "data/priv_validator_state.json",
    "data/priv_validator_key.json",
    "data/cs.wal/wal",
    "data/upgrade-info.json",
    "data/app.toml",
    "config/priv_validator_key.json",
    "config/node_key.json",
    "keyring-test/one.info",
    "cosmovisor/genesis/bin/simd",
    "wasm/wasm/cache/modules/v4-wasmer1/0a1b",
    "data/wasm/cache/0a1b.module",
    "README",
    "data/../config/client.json",
    "data/state.db/../../../outside",
    "../outside",
    "/data/state.db/absolute",
)


@pytest.mark.parametrize("is_first", [False, True])
def test_only_data_are_taken(home, is_first):
    more = dict.fromkeys((*UNWANTED, f"{home.folder}/outside"), b"a stranger's")
    assert home.load(more | NEW if is_first else NEW | more) == KEPT | NEW
    assert sorted(os.listdir(home.folder)) == ["archive", "home"]


def test_only_plain_files_and_folders_are_made(home):
    key = str(home.path / "config/priv_validator_key.json")
    specials = {
        "data/link": Special(tarfile.SYMTYPE, str(home.path / "config")),
        "data/hard": Special(tarfile.LNKTYPE, key),
        "data/pipe": Special(tarfile.FIFOTYPE),
        "data/device": Special(tarfile.CHRTYPE),
        "data/empty": Special(tarfile.DIRTYPE),
    }
    behind_link = {"data/link/file": b"plain"}
    assert home.load(NEW | specials | behind_link) == KEPT | NEW | behind_link
    for path in (home.path / "data").rglob("*"):
        mode = path.lstat().st_mode
        assert stat.S_ISDIR(mode) or (stat.S_ISREG(mode) and not mode & 0o7113), path
    assert (home.path / "data/empty").is_dir()


# --- what is refused ---


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (b"", "empty"),
        (b"<html><body>Too many requests</body></html>", "Too many requests"),
        (os.urandom(5000), "not a tar"),
        (make_archive({"notes/a": b"a"}), "databases"),
        (make_archive(dict(list(NEW.items())[1:])), "application.db"),
        (make_archive(NEW)[:3072], "cut off"),
    ],
    ids=["empty", "an error page", "noise", "other files", "a part", "cut between files"],
)
def test_what_is_no_snapshot_is_refused(home, content, cause):
    home.archive.write_bytes(content)
    home.expect_refusal(cause)


@pytest.mark.parametrize("compression", COMPRESSIONS)
def test_a_cut_off_archive_is_refused(home, compression):
    whole = make_archive(NEW | NOISE, compression)
    for size in (len(whole) // 2, len(whole) - (20_000 if compression == "tar" else 2)):
        home.archive.write_bytes(whole[:size])
        home.expect_refusal("cut off")


def test_a_node_with_contracts_needs_some(home):
    home.put({CONTRACT: b"code"})
    home.archive.write_bytes(make_archive(NEW | {"wasm/wasm/exclusive.lock": b""}))
    home.expect_refusal("no contracts")


def test_the_checksum_counts(home, provider):
    home.expect_refusal("checksum", provider.url, f"sha256:{'0' * 64}")
    home.do(
        "fetch", provider.url, f"sha256:{hashlib.sha256(home.archive.read_bytes()).hexdigest()}"
    )


def test_the_address_is_asked_for_as_it_is(home, provider):
    path = "/chain//latest.tar.zst?key=1"
    home.do("fetch", f"http://127.0.0.1:{provider.server_port}{path}")
    assert provider.paths == [path]


def fetch_to_small_disk(home, limit):
    """Returns the refusal of the archive on a disk with this limit."""
    script = f"""cp -a "$2" "$2.copy" && mount -t tmpfs -o {limit} tmpfs "$2" &&
        cp -a "$2.copy/." "$2" && ! "$@" && diff -r "$2" "$2.copy" """
    return home.do("fetch", home.archive, before=("unshare", "--mount", "sh", "-c", script, "sh"))


@pytest.mark.skipif(not can_unshare("--mount"), reason="it takes root")
def test_empty_folders_do_not_fill_the_disk(home):
    folders = {f"data/state.db/{number}": Special(tarfile.DIRTYPE) for number in range(1200)}
    home.archive.write_bytes(make_archive(NEW | folders, "zst"))
    assert "too few inodes" in fetch_to_small_disk(home, "size=48m,nr_inodes=1000")


@pytest.mark.skipif(not can_unshare("--mount"), reason="it takes root")
@pytest.mark.parametrize("compression", ["tar", "zst"], ids=["known at once", "found later"])
def test_it_stops_before_the_disk_is_full(home, compression):
    large = {f"data/state.db/{number}.sst": bytes(4 << 20) for number in range(16)}
    home.archive.write_bytes(make_archive(NEW | large, compression))
    assert "MB are lacking" in fetch_to_small_disk(home, "size=48m")


# --- a broken connection ---


def test_the_same_file_continues_by_a_range(home, provider):
    provider.cuts = [100_000]
    home.do("fetch", provider.url)
    assert provider.ranges == [0, 100_000] and home.finish() == KEPT | NEW | NOISE


def test_a_changed_file_is_not_continued(home, provider):
    provider.cuts = [100_000]
    provider.on_request = lambda: provider.headers.update(ETag=f'"{len(provider.ranges)}"')
    home.expect_refusal("different file", provider.url)


@pytest.mark.parametrize("lack", [{"takes_ranges": False}, {"headers": {}}], ids=str)
def test_a_server_that_cannot_continue(home, provider, lack):
    vars(provider).update(lack, cuts=[100_000])
    home.expect_refusal("cut off", provider.url)


def test_an_error_of_the_server_is_named(home, provider):
    provider.status = 404
    home.expect_refusal("404", provider.url)


# --- the swap ---


def test_the_replaced_data_return_with_the_later_signing_state(home):
    home.fetch(NEW | {CONTRACT: b"code"})
    home.do("load")
    later = {"data/priv_validator_state.json": b'{"height": "950", "round": 0, "step": 3}'}
    home.put(later | {"data/cs.wal/wal": b"of the trial"})
    assert (home.do("return"), home.do("remove")) == ("returned", "none")
    assert read_files(home.path) == KEPT | OLD | later and not (home.path / "wasm").exists()


class TestKills:
    @pytest.mark.parametrize("action", ["fetch", "load", "return", "remove"])
    def test_a_kill_at_any_call_leaves_one_whole_set_of_data(self, home, action):
        old, new = OLD | {f"{CONTRACT}.old": b"old"}, NEW | {CONTRACT: b"code"}
        home.put(old)
        home.archive.write_bytes(make_archive(new))
        words = [action, home.archive][: 1 + (action == "fetch")]
        for moment in itertools.count(1):
            if action != "fetch":
                home.do("fetch", home.archive)
            if action in ("return", "remove"):
                home.do("load")
            done = home.run(*words, before=(INJECTOR, "kill", str(moment), home.folder / "calls"))
            if done.returncode == UNSUPPORTED:
                pytest.skip("the kernel cannot report system calls")
            stage = home.do("settle")
            is_new = stage == "loaded" or action == "remove"
            assert read_files(home.path) == KEPT | (new if is_new else old), (moment, stage)
            if stage == "ready":
                assert home.finish() == KEPT | new, moment
            assert home.do("remove") == "none" and not find_leftovers(home.folder), moment
            if done.returncode != KILLED:
                assert done.returncode == 0 and moment > 5
                return
            shutil.rmtree(home.path)
            home.put(KEPT | old)
