# A nightly hunt on four runners. Copy it to .github/workflows, with stalemate in tools/stalemate.
#
# Each shard uploads its folder, whatever it has found. The merge decides the result: it fails on a
# finding, and if a shard is missing or did not finish.
#
# The merged folder is cached, and the next night goes on from it with the crash points that are left. It replays
# the findings of earlier nights, which count only if they still show. To begin with nothing, change HUNT.
name: hunt
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  HUNT: etcd
jobs:
  shard:
    runs-on: ubuntu-latest
    timeout-minutes: 180 # shrinking and repeating come on top of --time
    strategy:
      fail-fast: false
      matrix:
        shard: [0, 1, 2, 3]
    steps:
      - uses: actions/checkout@v5
        with:
          submodules: true
      - uses: actions/setup-go@v6
        with:
          go-version-file: tools/stalemate/go.mod
          cache-dependency-path: tools/stalemate/go.sum
      - run: go install -C tools/stalemate ./cmd/stalemate
      - uses: actions/cache/restore@v5
        with:
          path: hunts/merged
          key: hunt-${{ env.HUNT }}-run-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: hunt-${{ env.HUNT }}-run-
      - name: Hunt
        continue-on-error: true
        env:
          SHARD: ${{ matrix.shard }}
          SHARDS: ${{ strategy.job-total }}
        run: |
          if [ -d hunts/merged ]; then mv hunts/merged "hunts/shard-$SHARD"; fi
          stalemate hunt etcd --server-version 3.7.4 --time 1h --shard "$SHARD/$SHARDS" --out "hunts/shard-$SHARD"
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: hunts
          overwrite: true # if the job is run again
  merge:
    needs: shard
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          submodules: true
      - uses: actions/setup-go@v6
        with:
          go-version-file: tools/stalemate/go.mod
          cache-dependency-path: tools/stalemate/go.sum
      - run: go install -C tools/stalemate ./cmd/stalemate
      - uses: actions/download-artifact@v7
        with:
          pattern: shard-*
          path: hunts
          merge-multiple: true
      - name: Merge
        run: stalemate hunt merge hunts/shard-* --out hunts/merged --report markdown="$GITHUB_STEP_SUMMARY"
      - uses: actions/cache/save@v5
        if: ${{ !cancelled() && hashFiles('hunts/merged/hunt.json') != '' }}
        with:
          path: hunts/merged
          key: hunt-${{ env.HUNT }}-run-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: hunt
          path: hunts/merged
          overwrite: true
