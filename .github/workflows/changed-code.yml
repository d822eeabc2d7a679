# Runs the nightly tests of `see`, of the web UI and of editing the algorithm when their code changes.
name: Changed code

on:
  push:
    branches: [main]
    paths: &paths
      - apps/see/**
      - packages/see/**
      - test/e2e/see/**
      - apps/playground/src/local/**
      - apps/playground/src/web-ui/**
      - apps/web/**
      - packages/lessons/**
      - packages/scene/**
      - docs/guides/change-the-algorithm.md
      - test/e2e/browser/**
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
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run "test:nightly e2e/see e2e/browser checkout-path manual-play round-trip"
