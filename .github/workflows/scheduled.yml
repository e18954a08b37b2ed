name: Scheduled
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  all:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # The tests create network and mount namespaces.
    container: {image: "buildpack-deps:bookworm-scm", options: --privileged --init}
    steps:
      # The upgrade tests build earlier releases from the history.
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/setup
      - run: .ci/run
      # New simulator seeds every day, also when the commit is the same.
      - run: TEST_SEED=$(date -u +%Y%m%d) .ci/run simulation archive_simulation heal_simulation witness_simulation
      - run: .ci/run release
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      # Development dependencies count too, because some are compiled into the product.
      - run: npm audit --package-lock-only
