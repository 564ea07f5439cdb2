# Runs the checks for a tag that a hosted runner can, and builds the files of a release for x64, and its site.
# A maintainer runs the other checks, signs and publishes: see docs/internals/releasing.md.
name: Release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-24.04
    container:
      image: debian:13
      options: --privileged --init # the chaos tests mount disks and trace processes
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        rows: # of examples/tools/checks.txt; the jobs below do what its rows "reproducible" and "site" do
          - quick-build,verify,largest-request,model,frameworks
          - etcd-tests,etcd-common,etcd-e2e
          - chaos,chaos-workloads,chaos-upgrade,chaos-bugs,limits,mass-delete,alerts
          - migration,k8s-faults,k8s-swap,k8s-migrate,k8s-undo,k8s-upgrade
    steps:
      - name: Install the programs that the commands need
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends binutils bzip2 ca-certificates curl gcc git jq libc6-dev mmdebstrap procps umoci unzip zip
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: mamba-org/setup-micromamba@v2 # examples/libexec/programs.sh installs programs with it
      - env:
          ROWS: ${{ matrix.rows }}
        run: examples/tools/run check tag --only "$ROWS"
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ strategy.job-index }}
          path: target/check/*.log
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
