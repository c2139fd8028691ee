# The tests that take too long for a pull request, and the random tests with all of their cases.
name: long
on:
  schedule:
    - cron: "0 3 * * 0"
  workflow_call: # before a release
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test-long:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        part: [race, all-cases, more-servers, more-browser, more-docker, compose, kafka, pods, hosts, versions, next-go, virtual-time, platforms, examples, fuzz]
    env:
      # The part platforms downloads ZooKeeper without Maven, which needs the address of Maven Central or of a mirror.
      MVNW_REPOURL: ${{ vars.MVNW_REPOURL }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
      - run: make test-long PART=${{ matrix.part }}
