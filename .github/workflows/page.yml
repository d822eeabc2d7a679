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
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7.0.0
        with:
          persist-credentials: false
      - id: site
        uses: actions/configure-pages@v6.0.0
      - run: npx --yes pnpm@12 build:static --out dist/site --url "$SITE_URL" --source-url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/main"
        env:
          SITE_URL: ${{ steps.site.outputs.base_url }}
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
