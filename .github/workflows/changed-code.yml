# Runs the nightly tests of `see` and of editing the algorithm when their own code changes.
name: Changed code

on:
  push:
    branches: [main]
    paths: &paths
      - apps/see/**
      - packages/any-raft/**
      - test/e2e/see/**
      - apps/playground/src/local/**
      - apps/playground/src/web-ui/**
      - apps/web/**/*edit*
      - apps/web/bin/rule-code.ts
      - docs/guides/change-the-algorithm.md
      - test/e2e/browser/*edit*
  pull_request:
    paths: *paths

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6.0.0
        with:
          go-version: stable
          cache: false
      # Installing tools requires root.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run "test:nightly e2e/see edit checkout-path"
