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
          - models control kazoo jetcd curator many-clients simulation
          - mutants neighbours planted
          - hosts kubernetes release
          - tests programs
          - seeds
          - matrix
          - regions
          - long-run
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # the tests of upgrades build the last release
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      # A part whose inputs have not changed keeps its result from an earlier night, unless it tries random seeds.
      - uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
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
        uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: target/nightly/results
          key: nightly/${{ matrix.parts }}/${{ github.run_id }}-${{ github.run_attempt }}
      - if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: results-of-${{ matrix.parts }}
          path: |
            **/target/clusters/**/*.log
            target/nightly
