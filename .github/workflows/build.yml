# Tests each change, and makes a draft of the release for each tag. The secret SIGNING_KEY holds the maintainers' key, by `gpg --armor
# --export-secret-keys`, and SIGNING_PASSPHRASE its passphrase if it has one. release.sh tries the key before it builds.
name: build
on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    if: github.ref_type == 'branch'
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 60
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run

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
