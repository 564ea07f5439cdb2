# Runs the full build with its tests on each supported Java, and builds the documentation site.
name: Build
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: build-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  test:
    name: Java ${{ matrix.jdk }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        jdk: [17, 21, 25]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: | # the tests run on the first, and Maven on the last
            ${{ matrix.jdk }}
            25
          cache: maven
      - uses: actions/setup-go@v6 # .ci/run builds etcd, with which tests compare the store
        with:
          go-version: "1.27"
          cache: false
      - run: .ci/run -Dtest.jdk="$JAVA_HOME_${{ matrix.jdk }}_X64"
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-reports-jdk-${{ matrix.jdk }}
          path: "**/target/*-reports"
  site:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: mamba-org/setup-micromamba@v2 # docs/site/build installs its generator with it
      - run: docs/site/build
      - uses: actions/upload-artifact@v6
        with:
          name: site
          path: target/site
          include-hidden-files: true
          if-no-files-found: error
