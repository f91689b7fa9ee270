# Publishes the static site on GitHub Pages. In the repository's settings, choose "GitHub Actions" as the source of Pages, and
# allow the tags v* under Environments > github-pages > Deployment branches and tags. By default, only the default branch may deploy.
# This workflow has not run yet: it has only been checked with actionlint.
name: Site

on:
  workflow_dispatch:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency:
  group: site

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup update stable --no-self-update
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref_name == 'main' }}
      # rust-cache empties this folder when it restores and before it saves. A later step restores later, and saves earlier.
      - uses: actions/cache@v5
        with:
          path: target/tools/bin
          key: tools-site/${{ hashFiles('Cargo.toml', 'xtask/src/*tools.rs') }}
          restore-keys: tools-site/
      - run: cargo xtask site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: target/site

  deploy:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      id-token: write
      pages: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
