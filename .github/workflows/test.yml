# Runs all checks and tests with the README's test command.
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
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
      # The tests inject real network and disk faults, which requires root.
      - run: sudo --preserve-env=CI .ci/run
