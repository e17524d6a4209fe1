name: CI

on:
  push:
    branches: [main]
  pull_request:
  # With all slow tests, of which the gate of a change has a share.
  schedule:
    - cron: '17 2 * * *'

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

env:
  DEBIAN_FRONTEND: noninteractive

jobs:
  gate:
    runs-on: ubuntu-24.04
    # Debian 12 packages Tarantool 2.6 and Chromium. The tests make network namespaces, mount small disks and attach strace.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 240
    needs: tarantool3
    steps:
      - uses: actions/checkout@v6
        with:
          # The Lua linter and the tests of older nodes read released commits.
          fetch-depth: 0
          persist-credentials: false
      - name: Let git read the checkout, which belongs to another user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/download-artifact@v8
        with:
          name: tarantool3
          path: tarantool3
      - name: Install both engines
        run: |
          install tarantool3/* /usr/local/bin/
          rm -r tarantool3
          apt-get update
          apt-get install --yes --no-install-recommends tarantool
          tarantool --version | grep '^Tarantool 2\.6\.'
          tarantool3 --version | grep '^Tarantool 3\.10\.0'
          tarantool3-old --version | grep '^Tarantool 3\.8\.0'
      - name: Install vshard, which is plain Lua
        run: |
          git clone --depth 1 --branch 1.0.0 https://github.com/tarantool/vshard.git "$RUNNER_TEMP/vshard"
          mkdir -p /usr/local/share/tarantool
          cp -R "$RUNNER_TEMP/vshard/vshard" /usr/local/share/tarantool/
          tarantool3 -e "print(require('vshard.consts').VERSION) os.exit(0)"
      - run: .ci/run ${{ github.event_name == 'schedule' && '--all' || '' }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-failures
          path: .test-failures
          include-hidden-files: true
          retention-days: 14

  # The packages of both engines are named tarantool, so one system cannot install both. Tarantool 3 is one static binary.
  tarantool3:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - name: Take the version of deploy/Dockerfile, and the one from which the upgrade is tested
        run: |
          mkdir programs
          docker cp "$(docker create tarantool/tarantool:3.10.0):/usr/bin/tarantool" programs/tarantool3
          docker cp "$(docker create tarantool/tarantool:3.8.0):/usr/bin/tarantool" programs/tarantool3-old
      - uses: actions/upload-artifact@v7
        with:
          name: tarantool3
          path: programs
          if-no-files-found: error
          retention-days: 7

  test:
    strategy:
      fail-fast: false
      matrix:
        # The long-term releases that "engines" in package.json allows.
        node: [26]
    runs-on: ubuntu-24.04
    container:
      image: node:${{ matrix.node }}-bookworm
      options: --privileged --init
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          # The tests of older nodes read released commits.
          fetch-depth: 0
          persist-credentials: false
      - name: Let git read the checkout, which belongs to another user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update && apt-get install --yes --no-install-recommends tarantool
      - run: npm ci && npm test
