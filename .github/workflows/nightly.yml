# Runs each nightly row of examples/tools/checks.txt as a job. A failed job prints the command that repeats it.
name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  rows:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: examples/tools/run check nightly --list | jq -Rnr '"names=\([inputs | split(" ")[0]])"' >>"$GITHUB_OUTPUT"
  check:
    needs: rows
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        row: ${{ fromJSON(needs.rows.outputs.names) }}
    steps:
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
      - if: matrix.row == 'planted-bugs'
        uses: actions/cache@v4
        with:
          path: target/bug-seeds
          key: bug-seeds-${{ github.run_id }}
          restore-keys: bug-seeds-
      - name: Run the row as root, which the worlds need
        env:
          ROW: ${{ matrix.row }}
        run: |
          sudo apt-get update
          trap 'sudo chown -R "$USER" target' EXIT
          sudo --preserve-env env PATH="$PATH" examples/tools/run check nightly --only "$ROW"
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: log-${{ matrix.row }}
          path: target/check/*.log
