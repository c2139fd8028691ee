name: stalemate
description: Test a cluster under faults, or check a recorded history, and report whether its nodes agree.

inputs:
  command:
    description: Command and arguments, such as "run experiment.yaml" or "check histories/*.edn". Arguments are separated by spaces; patterns like *.edn are expanded.
    required: true
  version:
    description: Leave it empty, and the action builds stalemate from its own source. A tag, or latest, downloads an archive of make release from the server that the environment variable STALEMATE_RELEASES names; there is no public one.
    default: ""
  reports:
    description: Folder for junit.xml, report.sarif and summary.md.
    default: stalemate-reports
  store:
    description: Folder for the data of runs. It is uploaded together with the reports.
    default: store
  artifact:
    description: Name of the artifact that contains the reports and the store. If empty, nothing is uploaded.
    default: stalemate
  fail:
    description: Whether the step fails if the exit code of stalemate is not 0.
    default: "true"

outputs:
  exit-code:
    description: 0 every promise was kept, 1 a promise was broken, 2 undecided, 3 the run failed, 254 bad usage or bad input.
    value: ${{ steps.stalemate.outputs.exit-code }}
  answer:
    description: The exit code as a word, held, broken, undecided, failed or usage.
    value: ${{ steps.stalemate.outputs.answer }}
  junit:
    description: Path of the JUnit file; empty if there is none.
    value: ${{ steps.stalemate.outputs.junit }}
  sarif:
    description: Path of the SARIF file; empty if there is none.
    value: ${{ steps.stalemate.outputs.sarif }}

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v5
      if: ${{ inputs.version == '' }}
      with:
        go-version-file: ${{ github.action_path }}/go.mod
        cache-dependency-path: ${{ github.action_path }}/go.sum
    - name: Build or download stalemate
      shell: bash
      env:
        VERSION: ${{ inputs.version }}
        SOURCE: ${{ github.action_path }}
        BIN: ${{ runner.temp }}/stalemate-bin
      run: |
        if [ -n "$VERSION" ]; then
          "$SOURCE/scripts/fetch-release" "$VERSION" "$BIN"
        else
          CGO_ENABLED=0 go build -C "$SOURCE" -o "$BIN/stalemate" ./cmd/stalemate
        fi
    - name: Run stalemate
      id: stalemate
      shell: bash
      env:
        STALEMATE: ${{ runner.temp }}/stalemate-bin/stalemate
        STALEMATE_COMMAND: ${{ inputs.command }}
        STALEMATE_REPORTS: ${{ inputs.reports }}
        SOURCE: ${{ github.action_path }}
      # The last step checks the exit code, after the artifact was uploaded.
      run: '"$SOURCE/scripts/run-in-ci" || true'
    - name: Keep reports and runs
      if: ${{ always() && inputs.artifact != '' }}
      uses: actions/upload-artifact@v4
      with:
        name: ${{ inputs.artifact }}
        path: |
          ${{ inputs.reports }}
          ${{ inputs.store }}
        if-no-files-found: ignore
    - name: Check the result
      if: ${{ always() && inputs.fail == 'true' }}
      shell: bash
      env:
        CODE: ${{ steps.stalemate.outputs.exit-code }}
      # Without an exit code, the run failed.
      run: exit "${CODE:-3}"
