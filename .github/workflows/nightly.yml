name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        parts:
          - models control jdk-21 kazoo jetcd curator many-clients simulation
          - mutants neighbours planted
          - hosts kubernetes release
          - tests programs
          - seeds
          - matrix
          - regions
          - long-run
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tests of upgrades build the last release
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
      # A part whose inputs have not changed keeps its result from an earlier night.
      - uses: actions/cache/restore@v4
        with:
          path: target/nightly/results
          key: nightly/${{ matrix.parts }}/${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: nightly/${{ matrix.parts }}/
      # As root, because some tests need network namespaces and mounts.
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" CI=true .ci/nightly ${{ matrix.parts }}
      - if: always()
        run: |
          sudo chown -R "$USER" .
          cat target/nightly/results.md >>"$GITHUB_STEP_SUMMARY"
      - if: always()
        uses: actions/cache/save@v4
        with:
          path: target/nightly/results
          key: nightly/${{ matrix.parts }}/${{ github.run_id }}-${{ github.run_attempt }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: results-of-${{ matrix.parts }}
          path: |
            **/target/clusters/**/*.log
            target/nightly
