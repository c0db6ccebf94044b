# Tests each change, runs the suites `long` and `real` each night, and makes a draft of the release
# for each tag. This file was checked with actionlint, and has not run on GitHub.
#
# The secret SIGNING_KEY holds the maintainers' key, by `gpg --armor --export-secret-keys`, and
# SIGNING_PASSPHRASE its passphrase if it has one. release.sh tries the key before it builds.
name: build
on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

jobs:
  test:
    if: github.ref_type == 'branch'
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(github.event_name == 'schedule' && '["long", "real"]' || '["commit"]') }}
    container:
      image: debian:12
      # The chaos test needs namespaces and mounts, which Docker forbids otherwise. The first process
      # has to reap the nodes that tests kill.
      options: --privileged --init
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 90 }}
    env:
      CCACHE_DIR: /var/cache/ccache
      CCACHE_MAXSIZE: 1G
    steps:
      # tests/run.sh uses ccache only if it is there at the start.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates ccache git iproute2 zstd
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # `long` builds the latest release from its commit
      - run: git config --global --add safe.directory "$PWD"
      - uses: actions/cache@v4
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache-${{ github.run_id }}-${{ matrix.suite }}
          restore-keys: ccache-
      - if: matrix.suite == 'real'
        uses: actions/setup-go@v5
        with:
          go-version: stable
          cache: false
      - if: matrix.suite == 'commit'
        run: .ci/run
      - if: matrix.suite != 'commit'
        run: sh tests/run.sh ${{ matrix.suite }}

  release:
    if: github.ref_type == 'tag'
    runs-on: ubuntu-latest # with docker, for the images; the packages are made in a Debian 12 of their own
    timeout-minutes: 120
    permissions:
      contents: write
    steps:
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends bubblewrap debian-archive-keyring mmdebstrap
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: printf '%s' "$SIGNING_KEY" | gpg --batch --import
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
      - run: sh node/package/release.sh
        env:
          SIGNING_PASSPHRASE: ${{ secrets.SIGNING_PASSPHRASE }}
      - run: |
          cd "build/release/${GITHUB_REF_NAME#v}"
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file NOTES.md stagger_* SHA256SUMS*
        env:
          GH_TOKEN: ${{ github.token }}
