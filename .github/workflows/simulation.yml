# Runs the simulator, sharded over 20 runners, the stress test and the property tests on new seeds
# every night, together with the nightly tests and the release check.
# See docs/internals/testing.md.
name: Simulation

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: First seed (by default, one that no earlier run has used)
      seeds:
        description: Number of seeds to simulate
        default: "1000000"

permissions:
  contents: read

env:
  # Each run has its own range of a billion seeds, and a repeated run gets the same range.
  FIRST_SEED: ${{ inputs.seed || format('{0}000000000', github.run_number) }}

jobs:
  part:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20]
    env:
      SEEDS: ${{ inputs.seeds || '200000' }}
      PART: ${{ matrix.part }}
      PARTS: ${{ strategy.job-total }}
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
      - run: npx --yes pnpm@12 simulate --seed "$FIRST_SEED" --seeds "$SEEDS" --shard "$PART/$PARTS" --json > "part-$PART.json"
      - uses: actions/upload-artifact@v7.0.1
        if: ${{ !cancelled() }}
        with:
          name: part-${{ matrix.part }}
          path: part-${{ matrix.part }}.json
  specification:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
      # These steps take about 35 and 15 minutes on a slow core.
      - run: npx --yes pnpm@12 spec --seed "$FIRST_SEED" --seeds 5000
      - run: npx --yes pnpm@12 spec --search --seed "$FIRST_SEED" --seeds 10000
  tests:
    name: pnpm ${{ matrix.script }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        script: ["test:unit", "test:slow", "test:nightly", "release:check"]
    env:
      SCRIPT: ${{ matrix.script }}
      PROPERTY_SEED: ${{ github.run_number }}
      UPGRADE_FROM: all
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
          # The release check clones the repository and builds earlier releases.
          fetch-depth: 0
      # The example of a Raft in Go needs a newer version than the runner's default.
      - uses: actions/setup-go@v6.0.0
        with:
          go-version: stable
          cache: false
      # Installing tools and injecting real network and disk faults require root.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run "$SCRIPT"
  stress:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
      - run: npx --yes pnpm@12 stress --seed "$GITHUB_RUN_NUMBER"
      # Each case sends 4,000 to 8,000 calls at once. Hashing that many passwords would take minutes.
      - run: npx --yes pnpm@12 stress --seed "$GITHUB_RUN_NUMBER" --only "^(?!Auth).* many " --calls 8000
  summary:
    needs: part
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8.0.1
        with:
          pattern: part-*
          path: parts
          merge-multiple: true
      - run: npx --yes pnpm@12 simulate --merge parts/*.json
