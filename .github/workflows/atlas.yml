# Does every run of the atlas once, and shows what differs from the tables in the repository.
name: atlas
on:
  schedule:
    - cron: "0 3 1 * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  atlas:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
      - run: make atlas ATLAS="-anew -runs 1"
      - run: |
          {
            echo '```diff'
            git diff --unified=0 -- docs/results
            echo '```'
          } >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v6
        with:
          name: atlas
          path: |
            docs/results/systems.md
            docs/results/atlas.*
