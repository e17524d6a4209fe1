# Runs the cluster tests with the newest releases of Tarantool and vshard, so that a change in them is noticed before a user meets it.
name: Newest Tarantool

on:
  schedule:
    - cron: '41 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  cluster:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          check-latest: true
      - name: Find the newest releases
        id: newest
        run: |
          for name in tarantool vshard; do
            version=$(git ls-remote --tags --refs "https://github.com/tarantool/$name.git" |
              sed -En 's|.*refs/tags/([0-9]+\.[0-9]+\.[0-9]+)$|\1|p' | sort --version-sort | tail -n 1)
            echo "$name=${version:?}" | tee -a "$GITHUB_OUTPUT"
          done
      - name: Install them
        env:
          TARANTOOL_VERSION: ${{ steps.newest.outputs.tarantool }}
          VSHARD_VERSION: ${{ steps.newest.outputs.vshard }}
        run: |
          container=$(docker create "tarantool/tarantool:$TARANTOOL_VERSION")
          sudo docker cp "$container:/usr/bin/tarantool" /usr/local/bin/tarantool
          git clone --depth 1 --branch "$VSHARD_VERSION" https://github.com/tarantool/vshard.git "$RUNNER_TEMP/vshard"
          sudo mkdir -p /usr/local/share/tarantool
          sudo cp -R "$RUNNER_TEMP/vshard/vshard" /usr/local/share/tarantool/
          tarantool -e "print(_TARANTOOL, require('vshard.consts').VERSION) os.exit(0)"
      - run: npm ci && npx vitest run --project cluster
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-failures
          path: .test-failures
          include-hidden-files: true
          retention-days: 14
