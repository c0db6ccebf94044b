#!/bin/sh
# Installs missing packages, builds, and runs the tests.
#
#     sh tests/run.sh           golden traces, and the quick units, commands and models: is this build good? About 5 minutes on two
#                               cores, once the packages are installed
#     sh tests/run.sh more      what a commit must pass beyond that (.ci/run): all units under sanitizers, the slow commands and models,
#                               lints, simulated networks, broken variants of the rules, agents in turns, forks and switches, and the package
#     sh tests/run.sh release   the gate: is a release good? 1,000 stories of the chaos test that follow from the version number, of which
#                               only harm counts; gaiad with tmkms, sekaid's turns, fork and return, dcld if $STAGGER_DCLD is set, the first
#                               day under systemd, and the update from the last release. It needs root, Go and cargo, fails if a test is
#                               skipped, continues where it was stopped, and ends with one table
#     sh tests/run.sh long      networks of processes, most of them on a virtual clock: upgrades, kills, the runbook; before them,
#                               the quick commands under sanitizers; also the stored stories of the chaos test
#     sh tests/run.sh seeds     2,500 seeds of the chaos test, then the other sweeps over seeds and moments, and all commands under
#                               sanitizers; it takes hours, and continues where it was stopped
#     sh tests/run.sh real      real nodes and programs: gaiad, wasmd, tmkms, sekaid, simd, CometBFT, cosmovisor, dockerd, systemd, serf,
#                               the last release; those that are missing are built first, with Go and cargo (tests/real/README.md). It also
#                               builds the presets that no other suite does, continues where it was stopped, and ends with one table
#
# In the first two no result depends on how fast the machine is. Ends with ctest's closing lines; the exit status is 0 when
# everything was built and no test failed. Where CI is set, each run also leaves its results in build/RUN/junit.xml.
# $STAGGER_SHARED may name the folder of optional data, which otherwise is looked for in ../shared.
set -eu

case "${1-}" in
"") options="" target=first builds=dev runs=first ;;
more) options=--lints target=all builds="dev san" runs="unit more" ;;
release) options=--real target=all builds=dev runs=gate ;;
long) options=--real target=all builds="dev san" runs="command long" ;;
seeds) options="" target=chaos_tools builds=dev runs=san ;;
real) options=--real target=all builds="dev release fuzz cov package-arm64" runs=real ;;
*)
    echo "usage: sh tests/run.sh [more|release|long|seeds|real]" >&2
    exit 1
    ;;
esac
case "${STAGGER_SHARED-}" in
"" | /*) ;;
*) export STAGGER_SHARED="$PWD/$STAGGER_SHARED" ;;
esac
cd -- "$(dirname -- "$0")/.."

# Reuse what other clones have compiled. This check comes before ccache is installed below, because turning it on would
# recompile what an earlier run has built.
if [ -z "${CMAKE_C_COMPILER_LAUNCHER-}" ] && command -v ccache >/dev/null; then
    export CMAKE_C_COMPILER_LAUNCHER=ccache CCACHE_BASEDIR="$PWD" CCACHE_NOHASHDIR=1
fi
sh tests/setup-debian.sh ${options:+"$options"}
if [ "${1-}" = more ]; then # beside the other builds and the units, since it links and packs on one core
    cmake --workflow --preset package --fresh &
    packaging=$!
    trap wait EXIT
fi
for preset in $builds; do
    cmake --preset "$preset"
    cmake --build --preset "$preset" --target "$target"
done
if [ "${1-}" = seeds ]; then
    python3 -B -m tests.chaos --all --resume --logs build/dev/chaos/logs
    sh tests/setup-debian.sh --real
    cmake --build --preset dev
    cmake --build --preset dev --target sweeps -- -k 0
    cmake --preset san
    cmake --build --preset san
fi
if [ "${1-}" = release ]; then
    searched=0
    python3 -B -m tests.chaos --gate --logs build/dev/chaos/logs || searched=$?
    [ "$searched" -lt 128 ] || exit "$searched" # it was stopped
    tested=0
    python3 -B -m tests.tools.resume "$runs" || tested=$?
    [ "$searched" = 0 ] || echo "gate has failed, because the chaos test has not passed; python3 -m tests.chaos --gate says why"
    exit $((searched ? 1 : tested))
fi
[ "${1-}" != real ] || exec python3 -B -m tests.tools.resume "$runs"
for preset in $runs; do
    [ "$preset" != more ] || wait "$packaging"
    case "$preset" in
    long) jobs=$(($(nproc) + 4)) ;; # some networks wait for ten minutes in real time
    *) jobs=$(($(nproc) + 2)) ;;    # many tests mostly wait
    esac
    set -- --preset "$preset" -j"$jobs" --output-on-failure --no-tests=error --no-label-summary
    case "${CI-}" in
    "" | 0 | false) ;;
    *)
        mkdir -p "build/$preset"
        # with the tests' whole output, in which tools/skips.py finds the cases that were skipped
        set -- "$@" --output-junit "$PWD/build/$preset/junit.xml" \
            --test-output-size-passed 10000000 --test-output-size-failed 10000000
        ;;
    esac
    ctest "$@"
done
