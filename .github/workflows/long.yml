# The tests that take too long for a pull request, and the random tests with all of their cases.
name: long
on:
  schedule:
    - cron: "0 3 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test-long:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
      # Without these, the tests that need them would only be skipped.
      - run: make build
      - run: bin/stalemate doctor --get etcd,postgres,redis,nats,libfaketime
      - run: scripts/ensure-chromium
      - run: make test-long
