name: test
on:
  pull_request:
  workflow_call: # before a release
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
      - run: .ci/run
  vulnerabilities:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
          check-latest: true # a runner's cached Go may lack fixes of the standard library
      - run: make vulnerabilities
  release:
    runs-on: ubuntu-24.04 # 26.04 has no qemu-user-static
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # a version is made of tags
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
      - run: sudo apt-get update && sudo apt-get install -y rpm2cpio cpio qemu-user-static
      - run: make release release-check
  action:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: ./
        with:
          command: compare --seeds 1 --allow divergence
      - uses: ./
        with:
          command: run kraft
          store: runs
      - run: test -d runs/kraft
  official-images:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
      - name: Run a dynamic binary outside the checkout
        run: |
          CGO_ENABLED=1 GOBIN="$RUNNER_TEMP" go install ./cmd/stalemate
          cd "$RUNNER_TEMP"
          ./stalemate compare --on docker --systems zookeeper,push,kraft --allow divergence
