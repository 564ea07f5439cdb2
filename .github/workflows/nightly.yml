# Runs the simulators with new seeds. docs/internals/simulator.md explains how to repeat a seed that has failed.
name: Nightly seeds
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  simulate:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        options: # the same batches as in examples/tools/release-checks.txt
          - --seeds 2000
          - --seeds 500 --workload session
          - --seeds 500 --workload groups
          - --seeds 500 --workload cluster
          - --seeds 500 --workload config
          - --seeds 500 --workload jobs
          - --seeds 500 --workload ledger
          - --seeds 1500 --store
          - --seeds 2000 --workload careless
          - --seeds 2000 --workload store-careless
          - --seeds 500 --store --next-build
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - run: examples/tools/run simulate --jobs 2 ${{ matrix.options }}
