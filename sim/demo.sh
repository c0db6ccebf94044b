#!/bin/sh
# The main job of stagger, on this machine: five validators restart one after another into a new
# binary, and a live page shows it. First one crashes, and the next refuses to go down until it is
# back. Installs missing packages, builds the program alone and runs `stagger demo --crash`.
#
#     sh sim/demo.sh [OPTIONS OF stagger demo]
set -eu

source=$(cd -- "$(dirname -- "$0")/.." && pwd)

sh "$source/sim/build.sh"
case " $* " in
*" --upgrade"* | *" --emergency"* | *" --crash"*) ;;
*) set -- --crash "$@" ;;
esac
exec "$source/build/demo/stagger" demo "$@"
