# Tests ZooKeeper in a cluster of kind, which GitHub's runners have. Copy it to .github/workflows, with stalemate
# in tools/stalemate, and put your own manifests or chart in the place of zookeeper.yaml.
name: pods
on: [push]
permissions:
  contents: read
jobs:
  zookeeper:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          submodules: true
      - uses: actions/setup-go@v6
        with:
          go-version-file: tools/stalemate/go.mod
          cache-dependency-path: tools/stalemate/go.sum
      - run: go install -C tools/stalemate ./cmd/stalemate
      - name: Start the pods
        run: |
          kind create cluster --wait 2m
          kubectl apply -f tools/stalemate/examples/kubernetes/zookeeper.yaml
          kubectl rollout status statefulset/zk --timeout 5m
      - name: Partition the leader
        run: >
          stalemate run zookeeper --pods statefulset/zk --context kind-kind --yes
          --faults isolate-leader --read get,write --time 1m --report markdown="$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: store
          path: |
            store
            !store/**/latest
