"""Prints the path of the compiler that libraries.lock names, after installing it if it is missing.

usage: compiler.py x86_64|aarch64          the processor that the program is for

Debian 12 has no GCC 16, so the compiler and its binutils are conda-forge's. Their runtime is not:
the headers, the C library, libgcc and libstdc++ in the compiler's folder are links to Debian 12's.
So the program contains only libraries whose versions, licences and fixes Debian tracks.

The folder is in ~/.cache/stagger. Only its installation needs pip, which brings conda's client.
"""

import asyncio
import fcntl
import hashlib
import os
import platform
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

LOCK = Path(__file__).with_name("libraries.lock")
MACHINE = platform.machine()
CONDA_PLATFORMS = {"x86_64": "linux-64", "aarch64": "linux-aarch64"}
DEBIANS_GCC = 12
# What the compiler adds to a link, and the file of Debian's that stands for it.
RUNTIME = {
    "crtbeginS.o": "crtbeginS.o",
    "crtendS.o": "crtendS.o",
    "libatomic_asneeded.a": "libatomic.a",
    "libgcc.a": "libgcc.a",
    "libgcc_eh.a": "libgcc_eh.a",
    "libgcc_s.so": "libgcc_s.so",
    "libgcc_s_asneeded.so": "libgcc_s.so",
    "libstdc++.a": "libstdc++.a",
}


def read_lock(*start: str) -> list[list[str]]:
    """Returns the other words of each line of the lock that starts with these."""
    lines = map(str.split, LOCK.read_text(encoding="ascii").splitlines())
    return [words[len(start) :] for words in lines if tuple(words[: len(start)]) == start]


def install_client(folder: Path) -> None:
    """Installs conda's client in this folder, from which this process can then import it."""
    [[version]] = read_lock("py-rattler")
    pip = [sys.executable, "-m", "pip", "install", "--quiet", "--only-binary", ":all:"]
    subprocess.run(
        [*pip, "--target", folder, f"py-rattler=={version}"],
        env=os.environ | {"PIP_ROOT_USER_ACTION": "ignore"},
        stdout=sys.stderr,
        check=True,
    )
    sys.path.insert(0, str(folder))


async def install_packages(packages: list[list[str]], folder: Path, work: Path) -> None:
    """Installs these packages of conda-forge, without those that they depend on."""
    import rattler  # type: ignore[import-not-found]

    gateway, records = rattler.Gateway(cache_dir=work / "index"), []
    for name, version, build, sha256 in packages:
        [found] = await gateway.query(
            ["conda-forge"],
            [CONDA_PLATFORMS[MACHINE]],
            [f"{name} =={version} {build}"],
            recursive=False,
        )
        locked = [record for record in found if record.sha256.hex() == sha256]
        if not locked:
            sys.exit(f"conda-forge has no {name} {version} {build} with the SHA-256 of {LOCK}")
        records += locked
    await rattler.install(records, folder, cache_dir=work / "packages", show_progress=False)


def link_debians_runtime(folder: Path, target: str) -> None:
    """Replaces the compiler's own libraries, so that a link can only find Debian's."""
    usr, gcc = Path("/usr"), Path("/usr/lib/gcc")
    if target != MACHINE:
        usr, gcc = Path(f"/usr/{target}-linux-gnu"), Path("/usr/lib/gcc-cross")
    [own] = folder.glob("lib/gcc/*/*")
    for path in own.iterdir():
        if not path.is_dir():  # also conda's `specs`, which can write this folder into a program
            path.unlink()
    for name, debians in RUNTIME.items():
        (own / name).symlink_to(gcc / f"{target}-linux-gnu/{DEBIANS_GCC}" / debians)
    sysroot = folder / f"{target}-conda-linux-gnu/sysroot"
    shutil.rmtree(sysroot, ignore_errors=True)
    shutil.rmtree(folder / f"{target}-conda-linux-gnu/lib", ignore_errors=True)
    sysroot.mkdir()
    (sysroot / "usr").symlink_to(usr)


def provide_compiler(target: str) -> Path:
    """Returns the compiler's path. Builds share it as long as this script and the lock's lines
    for it are the same."""
    packages = read_lock("compiler", MACHINE, target)
    if not packages:
        sys.exit(f"{LOCK} names no compiler that runs on {MACHINE} and compiles for {target}")
    recipe = hashlib.sha256(repr(packages).encode() + Path(__file__).read_bytes()).hexdigest()
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "stagger"
    folder = cache / f"compiler-{target}-{recipe[:12]}"
    cache.mkdir(parents=True, exist_ok=True)
    with open(f"{folder}.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "made").exists():
            print(f"Installing the compiler in {folder}", file=sys.stderr)
            shutil.rmtree(folder, ignore_errors=True)
            with tempfile.TemporaryDirectory(dir=cache) as work:
                install_client(Path(work, "client"))
                asyncio.run(install_packages(packages, folder, Path(work)))
            link_debians_runtime(folder, target)
            (folder / "made").touch()
        folder.touch()  # portable.cmake removes those that have not been used for long
    return folder / f"bin/{target}-conda-linux-gnu-gcc"


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: compiler.py x86_64|aarch64")
    try:
        print(provide_compiler(sys.argv[1]))
    except subprocess.CalledProcessError:
        sys.exit(
            "conda's client could not be installed. It takes Python 3.10 or later, pip and PyPI."
        )
    except Exception as error:  # noqa: BLE001  conda's client has no common class for its errors
        sys.exit(f"The compiler could not be installed from conda-forge: {error}")


if __name__ == "__main__":
    main()
