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
          apt-get install --yes --no-install-recommends binutils ca-certificates curl git jq mmdebstrap npm python3 umoci unzip zip
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: | # the packages contain the runtime of the first; Maven runs on the last
            25
            17
      - run: RUNTIME_JDK="$JAVA_HOME_25_X64" examples/tools/run release --twice
      - uses: mamba-org/setup-micromamba@v2 # docs/site/build installs its generator with it
      - run: docs/site/build --javadoc target/release/balsa-*-javadoc.zip
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: |
            target/release
            target/site
          include-hidden-files: true
          if-no-files-found: error
