#!/bin/sh
# The main job of stagger, on this machine: five validators restart one after another into a new
# binary, and a live page shows it. First one crashes, and the next refuses to go down until it is
# back. Installs missing packages, builds the program alone and runs `stagger demo --crash`.
#
#     sh sim/demo.sh [OPTIONS OF stagger demo]
set -eu

source=$(cd -- "$(dirname -- "$0")/.." && pwd)
build=$source/build/demo

sh "$source/tests/setup-debian.sh" --build
# Without optimisation, debug information, tests and lints: the shortest way to a program that runs.
cmake -G Ninja -S "$source" -B "$build" -DCMAKE_BUILD_TYPE=None -DCMAKE_C_FLAGS=-O0 -DSTAGGER_TESTS=OFF -DSTAGGER_MPI=OFF >/dev/null
cmake --build "$build" --target stagger
case " $* " in
*" --upgrade"* | *" --emergency"* | *" --crash"*) ;;
*) set -- --crash "$@" ;;
esac
exec "$build/stagger" demo "$@"
