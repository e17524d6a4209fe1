# Looks up the bills of materials in the OSV database. `npm audit` would miss vendored copies, and cannot tell the bundled
# libraries from development tools: both are devDependencies.
name: Audit

on:
  schedule:
    - cron: '23 5 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    strategy:
      fail-fast: false
      matrix:
        part: [bundled, pages/console, pages/graphiql, pages/playground]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm ci --ignore-scripts && tools/build/build.sh pages bundle
      - uses: google/osv-scanner-action/osv-scanner-action@8deb546fdb875b9996d27d4950be7312dac076a1 # v2.5.0
        # GraphQL Playground has had no release since 2021, so no update resolves its findings.
        continue-on-error: ${{ matrix.part == 'pages/playground' }}
        with:
          scan-args: |-
            --config=.github/osv-scanner.toml
            --lockfile=dist/${{ matrix.part }}/sbom.cdx.json
