# Runs the first tier on each system, every slow suite, and the oldest Rust that Cargo.toml promises.
# This workflow has not run yet: it has only been checked with actionlint.
name: Test

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  first-tier:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-24.04, macos-15, windows-2025]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 90
    steps:
      # The packages' licence files are symbolic links, and tests compare files byte by byte.
      - run: git config --global core.symlinks true
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup update stable --no-self-update
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref_name == 'main' }}
      - run: cargo xtask test

  # Ubuntu has Chromium for ARM64 only as a snap.
  first-tier-arm:
    runs-on: ubuntu-24.04-arm
    container:
      image: rust:bookworm
      options: --init --shm-size=2g
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup component add rustfmt
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref_name == 'main' }}
      - run: cargo xtask test

  suite:
    strategy:
      fail-fast: false
      matrix:
        suite:
          - lint
          - compatibility
          - dependencies
          - documentation
          - simulator
          - model
          - columnar
          - stems
          - calibration
          - rounds
          - rooms:1
          - rooms:2
          - rooms:3
          - operations:1
          - operations:2
          - api:1
          - api:2
          - trunk
          - wasm
          - released-page
          - browser:1
          - browser:2
          - browser:3
          - browser:4
          - browser:5
          - browser:6
          - browser:7
          - browser:8
          - browser:9
          - firefox
          - packages
          - windows
          - macos
          - arm
          - benchmarks
    runs-on: ubuntu-24.04
    # The suites install Debian's packages and create network namespaces. With a fixed Rust, no new lint fails a pull request.
    container:
      image: rust:1.100-bookworm
      options: --init --privileged --shm-size=2g
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: git config --global --add safe.directory "$PWD"
      - run: rustup component add clippy rustfmt
      # A repository has 10 GB of caches, so the suites share one. Only the released page has other dependencies.
      - uses: Swatinem/rust-cache@v2
        with:
          shared-key: ${{ matrix.suite == 'released-page' && 'released-page' || 'suites' }}
          save-if: ${{ github.ref_name == 'main' && (matrix.suite == 'released-page' || matrix.suite == 'browser:1') }}
      # rust-cache empties this folder when it restores and before it saves. A later step restores later, and saves earlier.
      - uses: actions/cache@v5
        with:
          path: target/tools/bin
          key: tools-${{ matrix.suite }}/${{ hashFiles('Cargo.toml', 'xtask/src/*tools.rs') }}
          restore-keys: tools-${{ matrix.suite }}/
      # After the released page, Firefox tests that one too.
      - run: cargo xtask test ${{ matrix.suite }} ${{ matrix.suite == 'released-page' && 'firefox' || '' }}

  oldest-rust:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup default "$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)"
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref_name == 'main' }}
      - run: cargo check --locked --package wordraft
      - run: cargo xtask page --dev --lab
      - run: cargo test --locked
