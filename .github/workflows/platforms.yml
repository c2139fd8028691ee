# The first run on systems other than the one that test.yml uses. A release does not wait for these jobs.
name: platforms
on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: platforms-${{ github.ref }}
  cancel-in-progress: true
jobs:
  demo-and-test:
    strategy:
      fail-fast: false
      matrix:
        include:
          - os: macos-latest
          # 22.04 has Java 11 and ZooKeeper 3.4. It is a container, since GitHub retires its runners of that version.
          - os: ubuntu-latest
            container: ubuntu:22.04
    runs-on: ${{ matrix.os }}
    container: ${{ matrix.container }}
    timeout-minutes: 60
    steps:
      - name: Install what a runner has and the container lacks
        if: matrix.container
        run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl default-jre-headless gcc git libc6-dev make maven python3
        env:
          DEBIAN_FRONTEND: noninteractive
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - name: Let Git and Go use a checkout of another user
        if: matrix.container
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
      - run: make demo
      - run: make test
        if: ${{ !cancelled() }}
