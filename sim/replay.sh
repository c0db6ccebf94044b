#!/bin/sh
# Simulates the restart of a whole network: installs missing packages, builds the program, runs the simulator, with other
# strategies for comparison, and writes a page with the result.
#
#     sh sim/replay.sh [OPTIONS OF stagger sim]
#
# The network is KIRA's testnet-9 if its exported genesis is in ../shared/data (or in $STAGGER_SHARED/data), otherwise a synthetic one of
# the same size that comes with the simulator.
set -eu

synthetic="synthetic" # the name of the network that comes with the simulator
seed=7
min_validators=200

case "${STAGGER_SHARED-}" in
"" | /*) ;;
*) STAGGER_SHARED=$PWD/$STAGGER_SHARED ;;
esac
cd -- "$(dirname -- "$0")/.."
genesis="${STAGGER_SHARED:-../shared}/data/testnet-9-genesis.json"
page=build/replay.html

sh sim/build.sh

if [ -r "$genesis" ]; then
    network=$genesis
else
    echo "There is no $genesis: this simulates the synthetic network instead."
    network=$synthetic
fi
rm -f "$page" # or a run that fails would name the page of an earlier one
status=0
build/demo/stagger sim --genesis "$network" --min-validators "$min_validators" --seed "$seed" \
    --compare --html "$page" "$@" || status=$?
if [ -s "$page" ]; then
    echo "The result as a page: $PWD/$page"
fi
exit $status
