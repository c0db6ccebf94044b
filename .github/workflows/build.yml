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
      CCACHE_COMPILERCHECK: "%compiler% --version" # since `cc` is written anew in each run
    steps:
      # tests/run.sh uses ccache only if it is there at the start.
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates ccache git iproute2 zstd
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # `long` builds the latest release from its commit
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-root-path: /opt/conda
          environment-name: tools
          create-args: gcc_impl_linux-64=16 cmake=4.4 python=3.15 pip
          init-shell: none
      # Only these programs go on the path, and the compiler takes Debian's headers and libraries.
      - run: |
          tools=/opt/conda/envs/tools/bin
          ln -s "$tools/cmake" "$tools/cpack" "$tools/ctest" "$tools/python3" /usr/local/bin
          for name in gcc-ar gcc-nm gcc-ranlib gcov; do ln -s "$tools/x86_64-conda-linux-gnu-$name" "/usr/local/bin/$name"; done
          printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$tools/x86_64-conda-linux-gnu-gcc" | tee /usr/local/bin/cc >/usr/local/bin/gcc
          chmod +x /usr/local/bin/cc /usr/local/bin/gcc
      - uses: actions/cache@v4
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache-${{ github.run_id }}-${{ matrix.suite }}
          restore-keys: ccache-
      - if: matrix.suite == 'real'
        uses: actions/setup-go@v5
        with:
          go-version: "1.27"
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
      - uses: actions/setup-python@v5
        with:
          python-version-file: .python-version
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
