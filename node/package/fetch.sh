#!/bin/sh
# Downloads Debian 12's packages, or unpacks its sources, in exactly these versions, into this folder:
#
#     APT=DIR ARCH=amd64 SNAPSHOT=20261223T000000Z sh fetch.sh binary|source NAME=VERSION...
#     APT=DIR ARCH=amd64 sh fetch.sh newest binary|source NAME...         prints NAME VERSION instead
#     APT=DIR ARCH=amd64 SNAPSHOT=... sh fetch.sh packed NAME=VERSION...  leaves sources packed, and never takes another version
#
# They come from the mirror, and from snapshot.debian.org, which keeps all versions, when the mirror has a later one. Where neither
# has it, the mirror's newest is taken and named in DIR/differs: that program is not the same to the byte as others build it.
# $MIRROR may name a different mirror than deb.debian.org. apt's settings are the host's own but for its sources.
set -eu

key="signed-by=/usr/share/keyrings/debian-archive-keyring.gpg"

list() { # PLACE URL-OF-DEBIAN URL-OF-SECURITY OPTION
    mkdir -p "$APT/$1/lists/partial" "$APT/$1/cache/archives/partial"
    for kind in deb deb-src; do
        echo "$kind [$key$4] $2 bookworm main"
        echo "$kind [$key$4] $3 bookworm-security main"
    done >"$APT/$1/sources.list"
}

apt() { # PLACE TOOL WORD...
    place=$1 tool=$2
    shift 2
    "apt-$tool" -q -o Dir::State="$APT/$place" -o Dir::State::status=/dev/null -o Dir::Cache="$APT/$place/cache" \
        -o Dir::Etc::sourcelist="$APT/$place/sources.list" -o Dir::Etc::sourceparts=/dev/null -o APT::Sandbox::User="" \
        -o APT::Architecture="$ARCH" -o APT::Architectures::="$ARCH" -o Acquire::Retries=3 "$@"
}

update() { # PLACE; once, by the first that needs it
    (
        flock 9
        if [ ! -e "$APT/$1/updated" ]; then
            apt "$1" get update >&2 && touch "$APT/$1/updated"
        fi
    ) 9>"$APT/$1.lock"
}

get() { # PLACE VERB NAME[=VERSION]...
    place=$1 verb=$2
    shift 2
    update "$place" && apt "$place" get "$verb" "$@" >&2
}

one() { # VERB NAME=VERSION
    get mirror "$1" "$2" || get snapshot "$1" "$2" && return
    echo "$2 is neither on the mirror nor on snapshot.debian.org: taking the mirror's newest" >&2
    get mirror "$1" "${2%%=*}" || get mirror "$1" "${2%%=*}/bookworm"
    echo "$2" >>"$APT/differs"
}

mkdir -p "$APT"
mirror=${MIRROR:-http://deb.debian.org}
old=http://snapshot.debian.org/archive
[ -e "$APT/mirror/sources.list" ] || list mirror "$mirror/debian" "$mirror/debian-security" ""
[ -e "$APT/snapshot/sources.list" ] || list snapshot "$old/debian/${SNAPSHOT-}" "$old/debian-security/${SNAPSHOT-}" " check-valid-until=no"

case $1 in
newest)
    kind=$2
    shift 2
    update mirror
    for name; do
        if [ "$kind" = source ]; then
            apt mirror cache showsrc --only-source "$name" | sed -n 's/^Version: //p' | sort -V | tail -n 1
        else
            apt mirror cache show --no-all-versions "$name" | sed -n 's/^Version: //p'
        fi | sed "s/^/$name /"
    done
    ;;
binary)
    shift
    get mirror download "$@" || for package; do one download "$package"; done
    ;;
source)
    shift
    for package; do one source "$package"; done
    ;;
packed)
    shift
    for package; do
        get mirror source --only-source --download-only "$package" || get snapshot source --only-source --download-only "$package"
    done
    ;;
esac
