#!/bin/sh
# Installs missing packages, and builds the program alone as build/demo/stagger, for demo.sh and
# replay.sh. The output goes to build/demo/build.log; only the error of a failed step is shown.
set -eu

source=$(cd -- "$(dirname -- "$0")/.." && pwd)
build=$source/build/demo
log=$build/build.log
failed=$build/build.failed

# Replaces the line of progress with this text, or removes it. Only a terminal has that line.
show_progress() {
    [ ! -t 1 ] || printf '\r\033[K%s' "$1"
}

# Appends its input to the log, and shows the counts of Ninja in it after the step's name.
log_and_count() {
    while IFS= read -r line || [ -n "$line" ]; do
        printf '%s\n' "$line" >&3
        case $line in
        \[[0-9]*/*\]*) show_progress "$1 ${line%%]*}]" ;;
        esac
    done 3>>"$log"
}

# Runs a step, given as its name and a command. Exits with its error if it fails.
run_step() {
    name=$1
    shift
    show_progress "$name ..."
    { "$@" 2>&1 || : >"$failed"; } | log_and_count "$name"
    show_progress ""
    [ -e "$failed" ] || return 0
    # Ninja's first error is the cause, and others can follow it.
    grep -m 1 -A 40 '^FAILED: ' "$log" >&2 || tail -n 40 "$log" >&2
    echo "$name has failed. The whole output is in $log" >&2
    exit 1
}

mkdir -p "$build"
: >"$log"
rm -f "$failed"
if [ ! -x "$build/stagger" ]; then
    echo "The first run installs missing packages with apt, and builds stagger."
    echo "That takes a minute or two. The details go to $log"
fi
run_step "Installing packages" sh "$source/tests/setup-debian.sh" --build
# The quickest way to a program has no optimisation, debug information, warnings, tests or lints.
run_step "Configuring" cmake -G Ninja -S "$source" -B "$build" -DCMAKE_BUILD_TYPE=None \
    -DCMAKE_C_FLAGS="-O0 -w -pipe" -DSTAGGER_PRECOMPILE=ON -DSTAGGER_HARDEN=OFF \
    -DSTAGGER_TESTS=OFF -DSTAGGER_MPI=OFF
run_step "Compiling" cmake --build "$build" --target stagger
