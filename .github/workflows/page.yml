# Publishes the web UI and the manual on GitHub Pages. One-time setup: under Settings > Pages, set Source to GitHub Actions.
name: Page

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: page

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
      - run: npx --yes pnpm@12 build:static --out dist/site --source-url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/main"
      - uses: actions/upload-pages-artifact@v5.0.0
        with:
          path: dist/site
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.published.outputs.page_url }}
    steps:
      - id: published
        uses: actions/deploy-pages@v5.0.0
