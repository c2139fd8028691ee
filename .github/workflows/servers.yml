# The suites that make test leaves out: nodes in containers, and real Kafka.
name: servers
on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: servers-${{ github.ref }}
  cancel-in-progress: true
jobs:
  containers:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
      # This fails without an engine, where the tests would be skipped.
      - run: make images kafka-images
      - run: make test-docker
      - name: Run a dynamic binary outside the checkout
        run: |
          CGO_ENABLED=1 GOBIN="$RUNNER_TEMP" go install ./cmd/stalemate
          cd "$RUNNER_TEMP"
          ./stalemate compare --on docker --systems zookeeper,push,kraft
  kafka:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
      - run: make test-kafka
