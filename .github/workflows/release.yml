# Builds the files of a release for x64, and its site. A maintainer signs and publishes by hand: see docs/internals/releasing.md.
name: Release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    container: debian:13 # Balsa's image is made from Debian 13's packages, which needs Debian's current keys
    timeout-minutes: 90
    steps:
      - name: Install the programs that the commands need
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends binutils ca-certificates curl git jq mmdebstrap umoci unzip zip
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: examples/tools/run release --twice
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: target/release
          if-no-files-found: error
  site:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v6
        with:
          name: release
          path: target/release
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: mamba-org/setup-micromamba@v2 # docs/site/build installs its generator with it
      - run: docs/site/build --javadoc target/release/balsa-*-javadoc.zip
      - uses: actions/upload-artifact@v6
        with:
          name: site
          path: target/site
          include-hidden-files: true
          if-no-files-found: error
