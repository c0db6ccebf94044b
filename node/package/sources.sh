#!/bin/sh
# Packs what someone needs to link the program again: this commit's tree, and Debian's sources of the libraries under the LGPL or MPL.
#
#     sh node/package/sources.sh OUT.tar LIST...
#
# A build of the packages writes its LIST into build/PRESET/sources.txt. Only a release needs these downloads, so no build makes them.
# The exit status is 3 if OUT.tar was written without some sources; its file MISSING lists them.
set -eu
[ $# -ge 2 ] || {
    echo "usage: sources.sh OUT.tar LIST..." >&2
    exit 2
}
here=$(cd -- "$(dirname -- "$0")" && pwd)
out=$1
name=$(basename -- "$out" .tar)
shift
wanted=$(LC_ALL=C sort -u -- "$@")
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
mkdir "$work/$name"

snapshot=$(sed -n 's/^snapshot *//p' "$here/libraries.lock")
for source in $wanted; do
    (cd "$work/$name" && APT=$work/apt ARCH=amd64 SNAPSHOT=$snapshot sh "$here/fetch.sh" packed "$source") ||
        echo "$source" >>"$work/$name/MISSING"
done
git -C "$here/../.." archive --prefix=stagger/ -o "$work/tree.tar" HEAD
tar -C "$work/$name" -xf "$work/tree.tar"
date=$(git -C "$here" log -1 --format=%ct)
tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --mtime="@$date" --format=gnu -cf - "$name" >"$out"
if [ -e "$work/$name/MISSING" ]; then
    echo "$out lacks these sources, which could not be downloaded from the mirror or snapshot.debian.org: $(xargs <"$work/$name/MISSING")" >&2
    exit 3
fi
