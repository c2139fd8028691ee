# What a release is made of. make release builds it, make publish also puts it online.
version: 2
project_name: stalemate

builds:
  - main: ./cmd/stalemate
    env: [CGO_ENABLED=0]
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
    flags: [-trimpath, -buildvcs=true] # the second records tag, commit and date
    ldflags: [-s -w]
    mod_timestamp: "{{ .CommitTimestamp }}"

# Names have no version, so that the newest release has the same addresses forever.
archives:
  - name_template: "{{ .ProjectName }}_{{ .Os }}_{{ .Arch }}"
    format_overrides:
      - goos: windows
        formats: [zip]
    files:
      # make/release.mk lists what is in the manual, which includes the licence.
      - {src: bin/manual, dst: .}
      - src: bin/completions/*
        dst: completions
        strip_parent: true

nfpms:
  - file_name_template: "{{ .ProjectName }}_{{ .Os }}_{{ .Arch }}"
    formats: [deb, rpm]
    maintainer: The stalemate maintainers
    homepage: https://github.com/stalemate-io/stalemate
    description: Test whether the nodes of a cluster agree.
    license: Apache-2.0
    section: database
    mtime: "{{ .CommitDate }}"
    contents:
      - src: LICENSE
        dst: /usr/share/doc/stalemate/copyright
      - {src: bin/manual, dst: /usr/share/doc/stalemate, type: tree}
      - src: bin/completions/stalemate.bash
        dst: /usr/share/bash-completion/completions/stalemate
      - src: bin/completions/stalemate.fish
        dst: /usr/share/fish/vendor_completions.d/stalemate.fish
      - src: bin/completions/stalemate.zsh
        dst: /usr/share/zsh/vendor-completions/_stalemate
        packager: deb
      - src: bin/completions/stalemate.zsh
        dst: /usr/share/zsh/site-functions/_stalemate
        packager: rpm

# Made from the binaries, which differ in what they contain.
sboms:
  - artifacts: binary
    documents: ["{{ .ProjectName }}_{{ .Os }}_{{ .Arch }}.sbom.json"]
    cmd: go
    args: [run, github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0, bin, -json, -output, $document, $artifact]

checksum:
  name_template: checksums.txt

dockers_v2:
  - images: [ghcr.io/stalemate-io/stalemate]
    tags:
      - "{{ .Version }}"
      - "{{ if not .Prerelease }}latest{{ end }}" # an empty tag is ignored
    sbom: "false" # the image holds one binary, which has one

# The notes are the section of CHANGELOG.md, which the Makefile passes on.
release:
  prerelease: auto
