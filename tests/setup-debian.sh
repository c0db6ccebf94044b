#!/bin/sh
# Installs what building and testing need on Debian 12 or 13, and does nothing when all of it is there.
#
#     sh tests/setup-debian.sh            Ninja, libraries, what the tests run on
#     sh tests/setup-debian.sh --build    only what the program is built with
#     sh tests/setup-debian.sh --package  also what the packages are made with, for both architectures
#     sh tests/setup-debian.sh --apart    only what makes a Debian 12 of its own for that
#     sh tests/setup-debian.sh --lints    also what the lints and the networks of agents run, and what this machine's packages are made with
#     sh tests/setup-debian.sh --all      also what the lints, every preset and sweeps over MPI use
#     sh tests/setup-debian.sh --real     also what every preset uses, and what the tests with real programs run in: containers, networks, a browser
#
# GCC 16, CMake 4.4 and Python 3.15 are newer than Debian's, so they must be there already; CMake says if one is too old.
# The packages' build downloads its own compiler (node/package/compiler.py).
# Debian's Go and Rust are too old for the real programs, so --real only says if either is missing (tests/real/README.md).
# As root, or through sudo. Elsewhere than on Debian it only says what is needed.
set -eu

building="gcc libc6-dev ninja-build pkg-config python3 libssl-dev libyajl-dev libyaml-dev protobuf-c-compiler libprotobuf-c-dev
libsecp256k1-dev libcurl4-openssl-dev libjansson-dev libjq-dev libczmq-dev zlib1g-dev libsodium-dev libarchive-dev libmicrohttpd-dev
libsystemd-dev libunistring-dev"
packages="$building libcmocka-dev git spin dbus-daemon dpkg-dev file bubblewrap lz4"
making="autoconf automake ca-certificates g++ gperf libtool make meson python3-jinja2"
foreign="g++-aarch64-linux-gnu qemu-user-static"
lints="$making ccache clang-format-22 clang-tidy-22 iproute2 iptables lintian"
presets="$making $foreign clang-22 libclang-rt-22-dev gcovr"
extras="$lints $presets libopenmpi-dev openmpi-bin"
real="$presets ansible-core arch-test busybox-static chromium cmake docker.io docker-compose faketime gpg gpg-agent iproute2 iptables libinih-dev mmdebstrap
prometheus prometheus-alertmanager strace"

case "${1-}" in
"") ;;
--build) packages=$building ;;
--package) packages="$packages $making $foreign" ;;
--apart) packages="bubblewrap mmdebstrap" ;;
--lints) packages="$packages $lints" ;;
--all) packages="$packages $extras" ;;
--real)
    packages="$packages $real"
    case $(cat /etc/debian_version 2>/dev/null) in
    12.*) docker compose version >/dev/null 2>&1 || echo "Debian 12 has no Compose 2, so the test of its hook will be skipped. See tests/real/README.md" >&2 ;;
    13.*) packages="$packages docker-cli" ;; # docker.io only recommends the command `docker` there
    esac
    command -v go >/dev/null || echo "There is no go, so the tests with real nodes will be skipped. Install Go 1.27 or later: https://go.dev/dl" >&2
    command -v cargo >/dev/null || echo "There is no cargo, so the test with tmkms will be skipped. Install Rust: https://rustup.rs" >&2
    ;;
*)
    echo "usage: sh tests/setup-debian.sh [--build|--package|--apart|--lints|--all|--real]" >&2
    exit 1
    ;;
esac

if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    echo "This is no Debian machine, so nothing is installed. Needed are, by their Debian names:" >&2
    echo "$packages" >&2
    exit 0
fi

missing=""
for package in $packages; do
    status=$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null) || status=none
    [ "$status" = installed ] || missing="$missing $package"
done
[ -n "$missing" ] || exit 0

if [ "$(id -u)" -eq 0 ]; then
    as_root="env"
elif command -v sudo >/dev/null; then
    # nobody is there to type a password where CI is set
    as_root="sudo ${CI:+-n} env"
else
    echo "These packages are missing, and this is neither root nor is there sudo. As root, run:" >&2
    echo "apt-get update && apt-get install -y --no-install-recommends$missing" >&2
    exit 1
fi

echo "Installing$missing"
apt="$as_root DEBIAN_FRONTEND=noninteractive apt-get -q -o Acquire::Retries=3 -o DPkg::Lock::Timeout=120"
$apt update
# shellcheck disable=SC2086 # one word a package
$apt install -y --no-install-recommends $missing
