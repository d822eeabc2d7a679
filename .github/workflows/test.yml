# Runs the README's test command and the three groups of `pnpm test:slow` as parallel jobs.
name: Tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: pnpm ${{ matrix.script }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        script: [test, "test:browser", "test:processes", "test:rest"]
    env:
      SCRIPT: ${{ matrix.script }}
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
      # The example of a Raft in Go needs a newer version than the runner's default.
      - uses: actions/setup-go@v6.0.0
        with:
          go-version: stable
          cache: false
      # Installing tools and injecting real network and disk faults require root.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run "$SCRIPT"
      - uses: actions/upload-artifact@v7.0.1
        if: ${{ failure() }}
        with:
          name: test-reports-${{ strategy.job-index }}
          path: .test-reports
          include-hidden-files: true

  platforms:
    name: pnpm test on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6.0.0
        with:
          node-version: 26
      # With CI=true, a test that needs Linux would fail instead of being skipped.
      - run: npx --yes pnpm@12 test
        env:
          CI: "false"
      - run: npx --yes pnpm@12 pack:release --out packed
      - uses: actions/upload-artifact@v7.0.1
        if: ${{ failure() }}
        with:
          name: test-reports-${{ matrix.os }}
          path: .test-reports
          include-hidden-files: true
