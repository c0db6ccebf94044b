#!/usr/bin/env python3
"""The real programs that tests of label `real` run: each built from the module in peers/NAME, whose go.mod and go.sum
say to the last byte what it is made of. Versions of CometBFT exclude each other, so each has a module of its own.

    python3 -m tests.real.peers [NAME...]       builds what is missing; `cmake --build BUILD --target peers` is the same
    python3 -m tests.real.peers --where NAME    the path of its program

A build goes into $STAGGER_PEERS/NAME-VERSION, by default ~/.cache/stagger/peers/NAME-VERSION, and is made again only
when the module's files change. Exit status 77: there is no Go, or one that is too old for the module; or no cargo, which tmkms needs.
"""
import fcntl
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

MODULES = Path(__file__).resolve().parent / "peers"
SKIP = 77
TRIES = 3  # at fetching modules
UNLOCKED = "-checklinkname=0"  # bytedance/sonic of that time links to names Go has since locked
SDK_VERSION = "-X github.com/cosmos/cosmos-sdk/version.Version"  # what /abci_info and `version` say
NO_DWARF = "-gcflags=all=-dwarf=false"  # with -s -w for the linker, the programs build faster and are half the size
LINKER_FLAGS = {"sekaid": UNLOCKED, "simd-0.45": f"{UNLOCKED} {SDK_VERSION}=0.45.16",
                "simd-0.46": f"{UNLOCKED} {SDK_VERSION}=0.46.16", "simd-0.47": f"{UNLOCKED} {SDK_VERSION}=0.47.13",
                "simd-0.50": f"{SDK_VERSION}=0.50.9", "simd-0.50-late": f"{SDK_VERSION}=0.50.10",
                "gaiad": f"{SDK_VERSION}=v25.1.1", "wasmd": f"{SDK_VERSION}=0.70.4"}
WITH_CGO = {"gaiad", "wasmd"}  # They load libwasmvm from Go's module cache, by an rpath.
# The compiler spends much of its time on garbage, unless it is allowed more memory.
GO = {"GOGC": "400", **os.environ, "GOTOOLCHAIN": "local", "GOFLAGS": "-mod=readonly -buildvcs=false -trimpath", "CGO_ENABLED": "0"}


# Programs of which another one differs in a line: {name: (of which, its module, file, the line, what follows it or, if it begins alike, replaces it)}
HANDLER = "v0.4.14"
CHANGED = {"sekaid-next": ("sekaid", "github.com/KiraCore/sekai", "app/app.go", "\tapp.UpgradeKeeper = upgradekeeper.NewKeeper(",
                           f'\tapp.UpgradeKeeper.SetUpgradeHandler("{HANDLER}", func(sdk.Context, upgradetypes.Plan) {{}})\n'),
           "sekaid-panics": ("sekaid", "github.com/KiraCore/sekai", "app/app.go", "\tapp.UpgradeKeeper = upgradekeeper.NewKeeper(",
                             f'\tapp.UpgradeKeeper.SetUpgradeHandler("{HANDLER}", func(sdk.Context, upgradetypes.Plan) {{ panic("the handler is broken") }})\n'),
           "sekaid-mended": ("sekaid", "github.com/KiraCore/sekai", "x/gov/keeper/data_registry.go", "\tvar dataRegistry ",
                             "\tvar dataRegistry = map[string]*types.DataRegistryEntry{}\n"),
           "sekaid-diverges": ("sekaid", "github.com/KiraCore/sekai", "app/app.go", "func (app *SekaiApp) EndBlocker(",
                               '\tif app.BankKeeper.GetBalance(ctx, make([]byte, 20), "ukex").IsPositive() { ctx.KVStore(app.keys["bank"]).Set([]byte{254}, []byte{1}) }\n'),
           "sekaid-patch": ("sekaid", "github.com/KiraCore/sekai", "types/constants.go", "SekaiVersion", 'SekaiVersion = "v0.4.13.1"\n')}
# Programs of our own around the packages of a module: {name: (the module, the folder in it)}
OWN = {"simd-faulty": ("simd-0.50", "faulty"), "signer": ("simd-0.50", "signer"), "simd-next": ("simd-0.50", "next")}
# A module's program with peers/variant.go and the files of its folder `variant`, which can replace the program's own: {name: the module}
VARIANTS = {f"{module}-variant": module for module in ("simd-0.50", "gaiad", "wasmd")}
CRATES = {"tmkms": ("0.15.0", "softsign")}  # {name: (version, features)}; the crate's own Cargo.lock pins the rest


class NoCompiler(Exception):
    """Why a peer cannot be built on this machine."""


def cache():
    base = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(os.environ.get("STAGGER_PEERS") or Path(base) / "stagger" / "peers")


def numbers(text):
    return tuple(int(part) for part in re.findall(r"\d+", text)[:2])


class Peer:
    def __init__(self, name):
        self.name, self.change = name, CHANGED.get(name)
        self.module = MODULES / (self.change or OWN.get(name) or (VARIANTS.get(name, name),))[0]
        text = (self.module / "go.mod").read_text(encoding="ascii")
        self.package = re.search(r"^tool (\S+)$", text, re.MULTILINE)[1]
        self.go = re.search(r"^go (\S+)$", text, re.MULTILINE)[1]
        # the module that is required and has the package: the longest one of those that begin its name
        required = re.findall(r"^(?:require)?\s+(\S+) v(\S+)", text, re.MULTILINE)
        self.version = max((path, version) for path, version in required
                           if self.package.startswith(path + "/") or self.package == path)[1]
        self.folder = cache() / f"{name}-{self.version}"
        self.path = self.folder / self.package.rpartition("/")[2]
        self.stamp = self.folder / "made-of"
        self.sources = ["go.mod", "go.sum"]
        if name in OWN:
            self.package = f"./{OWN[name][1]}"
            self.sources.append(f"{self.package}/main.go")
        if name in VARIANTS:
            self.sources += ["../variant.go", *sorted(f"variant/{path.name}" for path in self.module.glob("variant/*.go"))]

    def made_of(self):
        parts = [(self.module / file).read_bytes() for file in self.sources]
        how = repr(self.flags() if not self.change else (self.flags(), self.change))
        return hashlib.sha256(b"\0".join([*parts, how.encode()])).hexdigest()

    def flags(self):
        return [NO_DWARF, f"-ldflags=-s -w {LINKER_FLAGS.get(self.module.name, '')}"]

    def is_built(self):
        return self.path.exists() and self.stamp.exists() and self.stamp.read_text() == self.made_of()

    def need_go(self):
        try:
            said = subprocess.run(["go", "env", "GOVERSION"], stdout=subprocess.PIPE, text=True, check=True, env=GO)
        except (OSError, subprocess.CalledProcessError):
            raise NoCompiler(f"{self.name} {self.version}: there is no go; {self.go} or newer is needed") from None
        if numbers(said.stdout) < numbers(self.go):
            raise NoCompiler(f"{self.name} {self.version}: go is {said.stdout.strip()}, {self.go} or newer is needed")

    def fetch(self):
        for left in reversed(range(TRIES)):
            done = subprocess.run(["go", "mod", "download"], cwd=self.module, env=GO, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, check=False)
            if done.returncode == 0:
                return
            if left == 0:
                raise RuntimeError(f"the modules of {self.name} cannot be fetched: {done.stdout.strip()[-500:]}")
            time.sleep(2)

    def build(self):
        """Whole or not at all: another run may look at any moment."""
        self.folder.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=self.folder.parent, prefix=".new-") as new:
            made = Path(new, "made")
            made.mkdir()
            self.compile(Path(new), made / self.path.name)
            (made / "made-of").write_text(self.made_of())
            shutil.rmtree(self.folder, ignore_errors=True)
            made.rename(self.folder)

    def compile(self, scratch, program):
        self.need_go()
        self.fetch()
        source, package = self.changed(scratch) if self.change else [], self.package
        if self.name in VARIANTS:
            source, package = self.write_overlay(scratch), "./variant"
        subprocess.run(["nice", "go", "build", *source, *self.flags(), "-o", str(program), package], cwd=self.module,
                       env={**GO, "CGO_ENABLED": str(int(self.module.name in WITH_CGO))}, check=True)

    def locate(self, package):
        """Returns the folder of a package's source, in Go's module cache."""
        return Path(subprocess.run(["go", "list", "-find", "-f", "{{.Dir}}", package], cwd=self.module, env=GO, check=True,
                                   stdout=subprocess.PIPE, text=True).stdout.strip())

    def write_overlay(self, folder):
        """Returns the option with which `go build` also sees the program's main package and variant.go in the folder `variant`."""
        files = {self.module / "variant" / path.name: path for path in [*self.locate(self.package).glob("*.go"), MODULES / "variant.go"]}
        (folder / "overlay.json").write_text(json.dumps({"Replace": {str(seen): str(path) for seen, path in files.items() if not seen.exists()}}))
        return [f"-overlay={folder / 'overlay.json'}"]

    def changed(self, folder):
        """A copy of the module with the change in it, and how `go build` is told to take that one."""
        _, module, file, line, more = self.change
        found = subprocess.run(["go", "list", "-m", "-f", "{{.Dir}}", module], cwd=self.module, env=GO, check=True,
                               stdout=subprocess.PIPE, text=True).stdout.strip()
        copy, text = folder / "source", Path(found, file).read_text(encoding="utf-8")
        shutil.copytree(found, copy, copy_function=shutil.copyfile)
        for place in (copy, *(path for path in copy.rglob("*") if path.is_dir())):
            place.chmod(0o700)
        before, rest = text.split(line)
        end = rest.index("\n") + 1
        (copy / file).write_text(before + ("" if more.startswith(line) else line + rest[:end]) + more + rest[end:], encoding="utf-8")
        shutil.copy(self.module / "go.sum", folder / "go.sum")
        (folder / "go.mod").write_text((self.module / "go.mod").read_text() + f"\nreplace {module} => {copy}\n")
        return [f"-modfile={folder / 'go.mod'}"]

    def ready(self):
        """The program's path, built now if it must be."""
        if not self.is_built():
            cache().mkdir(parents=True, exist_ok=True)
            with open(cache() / f".lock-{self.name}", "w", encoding="ascii") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                if not self.is_built():
                    print(f"building {self.name} {self.version}", file=sys.stderr, flush=True)
                    self.build()
        return str(self.path)


class Crate(Peer):
    """A program in Rust. It is built without optimisation, which is much faster and good enough for a test."""

    def __init__(self, name):
        self.name, (self.version, self.features) = name, CRATES[name]
        self.folder = cache() / f"{name}-{self.version}"
        self.path, self.stamp = self.folder / name, self.folder / "made-of"

    def made_of(self):
        return f"{self.version} {self.features}"

    def compile(self, scratch, program):
        if not shutil.which("cargo"):
            raise NoCompiler(f"{self.name} {self.version}: there is no cargo")
        subprocess.run(["nice", "cargo", "install", self.name, "--version", f"={self.version}", "--locked", "--debug", "--features",
                        self.features, "--root", str(scratch)], env={**os.environ, "CARGO_PROFILE_DEV_DEBUG": "0"}, check=True)
        (scratch / "bin" / self.name).rename(program)


def find_peer(name):
    return Crate(name) if name in CRATES else Peer(name)


def names():
    return sorted([*(path.parent.name for path in MODULES.glob("*/go.mod")), *CHANGED, *OWN, *VARIANTS, *CRATES])


def peer(name):
    """For tests: the path of a peer's program. Where it cannot be had, the test ends as skipped."""
    try:
        return find_peer(name).ready()
    except NoCompiler as why:
        print(f"skipped: {why}")
        sys.exit(SKIP)


def main():
    words = sys.argv[1:]
    if words[:1] == ["--where"]:
        print(*(peer(name) for name in words[1:]), sep="\n")
        return
    missing = []
    for name in words or names():
        began = time.monotonic()
        try:
            path = find_peer(name).ready()
            print(f"{Path(path).parent.name}: {path} ({time.monotonic() - began:.0f} s)", flush=True)
        except NoCompiler as why:
            missing.append(str(why))
    print(*missing, sep="\n")
    sys.exit(SKIP if missing else 0)


if __name__ == "__main__":
    main()
