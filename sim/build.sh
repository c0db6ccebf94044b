#!/bin/sh
# Installs missing packages, and builds the program alone as build/demo/stagger, for demo.sh and
# replay.sh. The output goes to build/demo/build.log, whose end is shown if a step fails.
set -eu

source=$(cd -- "$(dirname -- "$0")/.." && pwd)
build=$source/build/demo
log=$build/build.log

# Runs a command with its output in the log.
run_quietly() {
    "$@" >>"$log" 2>&1 && return
    tail -n 40 "$log" >&2
    echo "The build has failed. Its whole output is in $log" >&2
    exit 1
}

mkdir -p "$build"
: >"$log"
if [ ! -x "$build/stagger" ]; then
    echo "The first run installs missing packages with apt, and builds stagger. That takes a few minutes."
    echo "The details go to $log"
fi
run_quietly sh "$source/tests/setup-debian.sh" --build
[ -x "$build/stagger" ] || echo "The packages are there. Compiling ..."
# The quickest way to a program has no optimisation, debug information, tests or lints.
run_quietly cmake -G Ninja -S "$source" -B "$build" -DCMAKE_BUILD_TYPE=None -DCMAKE_C_FLAGS=-O0 \
    -DSTAGGER_TESTS=OFF -DSTAGGER_MPI=OFF
run_quietly cmake --build "$build" --target stagger
