#!/bin/sh
# Makes everything that a release consists of, from the tag at this commit, in build/release/VERSION/:
#
#     git tag -a v1.2.3 && sh node/package/release.sh [--key KEY] [--differs]
#
#     stagger_VERSION_ARCH.deb, .tar.gz     the packages, for amd64 and arm64, and what is inside: .sbom.json
#     stagger_VERSION_ARCH.image.tar        for `docker load`; only where docker is
#     stagger_VERSION_sources.tar           this tree, and the sources of the libraries under the LGPL or MPL
#     NOTES.md                              the version's section of CHANGELOG.md
#     SHA256SUMS, SHA256SUMS.asc            signed with KEY, or else with gpg's default key
#
# Nothing is uploaded. --differs: even if Debian's mirror lacks a version of libraries.lock, so that no one else can build the same bytes,
# or lacks a source, which you must then supply yourself.
# $SIGNING_PASSPHRASE may hold the key's passphrase. Without it gpg asks, before the build and again after it.
set -eu
cd -- "$(dirname -- "$0")/../.."

fail() {
    echo "release.sh: $1" >&2
    exit 1
}

# Prints the signature of a file.
sign_file() {
    set -- --armor ${key:+--local-user "$key"} --output - --detach-sign "$1"
    if [ -n "$passphrase" ]; then
        printf '%s\n' "$passphrase" | gpg --batch --pinentry-mode loopback --passphrase-fd 0 "$@"
    else
        gpg "$@"
    fi
}

# Signs a file for a trial, since a key that gpg lists can still be locked, expired, or unfit for signatures.
check_key() {
    command -v gpg >/dev/null || fail "gpg is missing: apt install gpg"
    gpg --list-secret-keys ${key:+"$key"} 2>/dev/null | grep -q . || fail "gpg has no secret key${key:+ $key} to sign with"
    sign_file CHANGELOG.md >/dev/null ||
        fail "gpg cannot sign with ${key:-its default key}, so nothing was built; if the key has a passphrase, SIGNING_PASSPHRASE must hold it"
}

# The build runs the libraries' own scripts, which must not find the passphrase in their environment.
unset passphrase
passphrase=${SIGNING_PASSPHRASE-}
unset SIGNING_PASSPHRASE

key="" differs=""
while [ $# -gt 0 ]; do
    case $1 in
    --key) [ $# -gt 1 ] || fail "--key needs the key's id or address" && key=$2 && shift ;;
    --differs) differs=1 ;;
    *) fail "usage: release.sh [--key KEY] [--differs]" ;;
    esac
    shift
done

tag=$(git tag --points-at HEAD | grep -Ex 'v[0-9]+\.[0-9]+\.[0-9]+' | tail -n 1)
[ -n "$tag" ] || fail "no tag such as v1.2.3 is at this commit: git tag -a v1.2.3"
version=${tag#v}
[ -z "$(git status --porcelain)" ] || fail "files differ from the commit: git status"
check_key
out=build/release/$version
rm -rf "$out"
mkdir -p "$out"
awk -v start="## [$version]" 'index($0, start) == 1 {on = 1; next} /^## \[/ {on = 0} on' CHANGELOG.md |
    sed -E 's/\[([^]]*)\]\([^):]*\)/\1/g' >"$out/NOTES.md" # links into the repository lead nowhere from there
grep -q '[^[:space:]]' "$out/NOTES.md" || fail "CHANGELOG.md has no section ## [$version]"

sh node/package/build.sh amd64 arm64
for architecture in amd64 arm64; do
    preset=package
    [ "$architecture" = amd64 ] || preset=package-arm64
    name=stagger_${version}_$architecture
    if [ -e "build/$preset/differs" ] && [ -z "$differs" ]; then
        fail "the mirror has not got $(tr '\n' ' ' <"build/$preset/differs"): nobody could make the same bytes; --differs releases them all the same"
    fi
    cp "build/$name.deb" "build/$name.tar.gz" "$out"
    cp "build/$preset/sbom.json" "$out/$name.sbom.json"
    if command -v docker >/dev/null && docker info >/dev/null 2>&1; then
        tar -xzf "build/$name.tar.gz" -C "$out"
        docker build -q --platform "linux/$architecture" -t "stagger:$version-$architecture" "$out/$name" >/dev/null
        docker save -o "$out/$name.image.tar" "stagger:$version-$architecture"
        rm -r "${out:?}/$name"
    else
        echo "no image for $architecture, since docker does not run here" >&2
    fi
done
sh node/package/sources.sh "$out/stagger_${version}_sources.tar" build/package/sources.txt build/package-arm64/sources.txt ||
    { [ $? -eq 3 ] && [ -n "$differs" ]; } || fail "the sources are not complete, and the licences require them"
(cd "$out" && sha256sum -- * >../SHA256SUMS && mv ../SHA256SUMS .)
signature=$(sign_file "$out/SHA256SUMS") ||
    fail "only the signature is missing: gpg --armor ${key:+--local-user '$key' }--detach-sign $out/SHA256SUMS"
printf '%s\n' "$signature" >"$out/SHA256SUMS.asc"
echo "$out has the release; git push origin $tag publishes its tag"
