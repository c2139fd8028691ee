name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
  packages: write
jobs:
  test:
    uses: ./.github/workflows/test.yml
  test-long:
    uses: ./.github/workflows/long.yml
  release:
    needs: [test, test-long]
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
      - name: Prepare for images of several platforms
        env:
          TOKEN: ${{ github.token }}
        run: |
          echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          docker buildx create --use
      - run: make publish
        env:
          GITHUB_TOKEN: ${{ github.token }}
