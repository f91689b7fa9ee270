# Builds and tries the packages on each system, and attaches them to a draft release.
# This workflow has not run yet: it has only been checked with actionlint.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  packages:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, macos-15-intel, windows-2025]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 180
    steps:
      # The packages' licence files are symbolic links.
      - run: git config --global core.symlinks true
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - run: rustup update stable --no-self-update
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.system }}
          # A tag finds the cache of a run on main, but no other run would find the tag's.
          save-if: ${{ github.ref_name == 'main' }}
      # rust-cache empties this folder when it restores and before it saves. A later step restores later, and saves earlier.
      - uses: actions/cache@v5
        with:
          path: target/tools/bin
          key: tools-release-${{ matrix.system }}/${{ hashFiles('Cargo.toml', 'xtask/src/*tools.rs') }}
          restore-keys: tools-release-${{ matrix.system }}/
      - run: cargo xtask release
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.system }}
          path: target/publish
          if-no-files-found: error

  draft:
    if: github.ref_type == 'tag'
    needs: packages
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          path: systems
      - name: Check the files, and create the draft
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          cat systems/*/SHA256SUMS > SHA256SUMS
          mv systems/*/wordraft* .
          sha256sum --check SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." SHA256SUMS wordraft*
