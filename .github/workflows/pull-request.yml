name: Pull request
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # The tests create network and mount namespaces.
    container: {image: "buildpack-deps:bookworm-scm", options: --privileged --init}
    steps:
      # The upgrade tests build earlier releases from the history.
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/setup
      - run: .ci/run quick
  other-systems:
    # These jobs have never run, and Quorate has never run on a real Mac or a real Windows, so a failure does not block a change.
    continue-on-error: true
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/setup-node@v4
        with: {node-version: "26"}
      - run: node test/package/platforms.test.mjs
      - run: node --test test/package/windows.test.mjs
        if: ${{ !cancelled() && runner.os == 'Windows' }}
      - run: npm test
        if: ${{ !cancelled() }}
