name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  slow:
    strategy:
      fail-fast: false
      matrix:
        target: # the parts of make slow, and race-all
          - slow-upgrade
          - slow-load
          - slow-receivers
          - slow-interop
          - slow-kubernetes
          - slow-seeds
          - slow-grown
          - slow-race
          - slow-browser
          - full-size
          - vet-systems
          - vulncheck
          - race-all
    runs-on: ubuntu-latest
    container:
      image: buildpack-deps:bookworm
      options: --init
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # earlier releases are built from their commits
      - uses: ./.github/actions/setup
      - run: make ${{ matrix.target }}

  engine:
    runs-on: ubuntu-latest
    container: rust:1.100.1-bookworm # the toolchain of plugins/javascript/engine/build
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - uses: ./.github/actions/setup
      - run: make plugins
      - name: Check that the sources give the committed modules
        run: git diff --exit-code --stat
