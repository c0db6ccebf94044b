#!/bin/sh
# Makes the packages of this commit in build/, the same to the byte wherever it runs:
#
#     sh node/package/build.sh [amd64] [arm64]
#
# The default is this machine's architecture. It needs Python 3.10 or later with pip, and downloads the compiler and CMake of libraries.lock.
# On Debian 12 with the tools of libraries.lock that happens right here. Elsewhere it happens in a Debian 12 of its own, which is made in
# ~/.cache/stagger at the first time; that takes root or sudo. STAGGER_APART=1 does so on Debian 12 as well.
set -eu
cd -- "$(dirname -- "$0")/../.."
lock=node/package/libraries.lock

# Whatever the one who builds has set: it would be in the result, or choose a different compiler.
unset CFLAGS CPPFLAGS LDFLAGS CC CMAKE_TOOLCHAIN_FILE SOURCE_DATE_EPOCH
export LC_ALL=C.UTF-8 TZ=UTC
umask 022
cache=${XDG_CACHE_HOME:-$HOME/.cache}/stagger
cmake_version=$(sed -n 's/^cmake //p' "$lock")
cmake_folder=$cache/cmake-$cmake_version
cmake_programs=$cmake_folder/cmake/data/bin

# Installs the lock's CMake, since its version can show in the packages' bytes, and Debian 12's own is too old.
install_cmake() {
    [ ! -d "$cmake_folder" ] || return 0
    # The pip of Ubuntu 22.04 refuses this setting as an option.
    PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --upgrade --only-binary :all: --target "$cmake_folder.part" "cmake==$cmake_version"
    mv "$cmake_folder.part" "$cmake_folder"
}

has_tools() {
    sed -n 's/^tool //p' "$lock" | while read -r name version; do
        found=$(dpkg-query -W -f='${Version}' "$name" 2>/dev/null) || found=none
        if [ "$found" != "$version" ]; then
            echo "$name: $found is here, and $version makes the packages that others have" >&2
            exit 1
        fi
    done
}

as_root() {
    if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

apart() {
    root=$cache/debian-12
    mkdir -p "$cache"
    if [ ! -e "$root/made" ]; then
        as_root rm -rf "$root"
        as_root mmdebstrap --variant=apt --include=ca-certificates,git bookworm "$root" "${MIRROR:-http://deb.debian.org}/debian" \
            "deb ${MIRROR:-http://deb.debian.org}/debian-security bookworm-security main"
        as_root touch "$root/made"
    fi
    # The tree has its usual path, since CMake keeps it.
    as_root bwrap --bind "$root" / --dev /dev --proc /proc --perms 1777 --tmpfs /tmp --ro-bind /etc/resolv.conf /etc/resolv.conf --ro-bind /etc/hosts /etc/hosts \
        --bind "$PWD" "$PWD" --bind "$cache" "$cache" --setenv HOME /root --setenv XDG_CACHE_HOME "${cache%/stagger}" \
        --setenv PATH "$cmake_programs:/usr/sbin:/usr/bin" --chdir "$PWD" "$@"
}

# Sets `processor` and `preset` for an architecture.
choose_preset() {
    case $1 in
    amd64 | x86_64) processor=x86_64 ;;
    arm64 | aarch64) processor=aarch64 ;;
    *)
        echo "usage: build.sh [amd64] [arm64]" >&2
        exit 2
        ;;
    esac
    preset=package
    [ "$processor" = "$(uname -m)" ] || preset=package-arm64
}

[ $# -gt 0 ] || set -- "$(uname -m)"
if ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 10))'; then
    echo "build.sh needs Python 3.10 or later as python3. Install that, or build on a newer host." >&2
    exit 1
fi
# Both come through pip, which the Debian 12 of its own does not have.
for architecture; do
    choose_preset "$architecture"
    python3 -B node/package/compiler.py "$processor" >/dev/null
done
install_cmake
PATH=$cmake_programs:$PATH
if [ -z "${STAGGER_APART-}" ] && grep -qs '^VERSION_ID="12"' /etc/os-release && sh tests/setup-debian.sh --package && has_tools; then
    run=
else
    sh tests/setup-debian.sh --apart
    apart sh -c 'git config --global --add safe.directory "*" && sh tests/setup-debian.sh --package'
    run=apart
fi
for architecture; do
    choose_preset "$architecture"
    $run cmake --workflow --preset "$preset" --fresh
done
