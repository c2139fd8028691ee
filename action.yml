name: stalemate
description: Test a cluster under faults, or check a recorded history, and report whether its nodes agree.

inputs:
  command:
    description: Command and arguments, such as "run experiment.yaml" or "check --strict-input histories/*.edn". Arguments are separated by spaces; patterns like *.edn are expanded. Later steps find stalemate on their PATH, so "version" only installs it.
    required: true
  version:
    description: Leave it empty, and the action builds stalemate from its own source, and caches it; later steps keep the job's Go. A tag, or latest, downloads an archive of make release from the server that the environment variable STALEMATE_RELEASES names; there is no public one. The files must be under download/TAG/ or latest/download/ there. The action verifies the checksum.
    default: ""
  reports:
    description: Folder for junit.xml, report.sarif and summary.md. diff writes diff-junit.xml and diff-summary.md. The step fails if another tool's file has one of these names.
    default: stalemate-reports
  store:
    description: Folder for the data of runs, unless the command has --store. It is uploaded together with the reports, and so is the folder hunts. The servers' data files and the links named latest are left out.
    default: store
  artifact:
    description: Name of the artifact that contains the reports and the store. If the workflow already has one of that name, a suffix is added. In a matrix, give each job its own name. If empty, nothing is uploaded. An upload that fails does not fail the step.
    default: stalemate
  fail:
    description: Whether the step fails if the exit code of stalemate is not 0.
    default: "true"

outputs:
  exit-code:
    description: 0 PASS, 1 FAIL, 2 UNDECIDED, 3 the run failed, 254 bad usage or bad input.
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
  artifact:
    description: Name of the artifact that was uploaded; empty if there is none.
    value: ${{ steps.kept.outputs.artifact }}

runs:
  using: composite
  steps:
    # The file "key" beside the program says what it was made from. An earlier use in this job may have left both.
    - name: Name the program
      id: program
      shell: bash
      env:
        VERSION: ${{ inputs.version }}
        SOURCE: ${{ github.action_path }}
        BIN: ${{ runner.temp }}/stalemate-bin
      run: |
        key=stalemate-$RUNNER_OS-$RUNNER_ARCH-$("$SOURCE/scripts/source-hash")
        echo "key=$key" >>"$GITHUB_OUTPUT"
        if [ -z "$VERSION" ] && [ "$(cat "$BIN/key" 2>/dev/null)" != "$key" ]; then echo "missing=yes" >>"$GITHUB_OUTPUT"; fi
    - uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      if: ${{ steps.program.outputs.missing == 'yes' }}
      with:
        path: ${{ runner.temp }}/stalemate-bin
        key: ${{ steps.program.outputs.key }}
    - name: Find the job's Go, if the program has to be built
      id: job
      if: ${{ steps.program.outputs.missing == 'yes' }}
      shell: bash
      env:
        KEY: ${{ steps.program.outputs.key }}
        SOURCE: ${{ github.action_path }}
        BIN: ${{ runner.temp }}/stalemate-bin
      run: |
        if [ "$(cat "$BIN/key" 2>/dev/null)" != "$KEY" ]; then
          {
            echo "build=yes"
            echo "goroot=$(GOTOOLCHAIN=local go env GOROOT 2>/dev/null)"
            echo "toolchain=${GOTOOLCHAIN:-}"
            sed -n 's/^go \([0-9]*\.[0-9]*\).*/go-version=\1.x/p' "$SOURCE/go.mod"
          } >>"$GITHUB_OUTPUT"
        fi
    # With go-version-file it would take exactly the version in go.mod, which lacks Go's later fixes.
    # Its cache cannot depend on a file of an action.
    - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
      if: ${{ steps.job.outputs.build == 'yes' }}
      with:
        go-version: ${{ steps.job.outputs.go-version }}
        check-latest: true
        cache: false
    - name: Build stalemate
      id: build
      if: ${{ steps.job.outputs.build == 'yes' }}
      shell: bash
      env:
        KEY: ${{ steps.program.outputs.key }}
        SOURCE: ${{ github.action_path }}
        BIN: ${{ runner.temp }}/stalemate-bin
      run: |
        unset GOROOT GOFLAGS GOOS GOARCH # which are for the job's own code
        CGO_ENABLED=0 GOGC=400 GOWORK=off go build -C "$SOURCE" -gcflags=all=-dwarf=false -ldflags=-w -o "$BIN/" ./cmd/stalemate
        echo "$KEY" >"$BIN/key"
    # It is saved at once, because actions/cache saves nothing in a job that fails.
    - uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      if: ${{ steps.job.outputs.build == 'yes' }}
      with:
        path: ${{ runner.temp }}/stalemate-bin
        key: ${{ steps.program.outputs.key }}
    - name: Download stalemate
      if: ${{ inputs.version != '' }}
      shell: bash
      env:
        VERSION: ${{ inputs.version }}
        SOURCE: ${{ github.action_path }}
        BIN: ${{ runner.temp }}/stalemate-bin
      run: |
        rm -f "$BIN/key"
        "$SOURCE/scripts/fetch-release" "$VERSION" "$BIN"
    - name: Put it on the PATH of later steps
      shell: bash
      env:
        BIN: ${{ runner.temp }}/stalemate-bin
      run: echo "$BIN" >>"$GITHUB_PATH"
    # setup-go changes PATH and GOTOOLCHAIN for the rest of the job. The folder that was added last comes first in PATH,
    # and Go treats an empty variable as unset.
    - name: Give the job its Go back
      if: ${{ always() && steps.job.outputs.build == 'yes' }}
      shell: bash
      env:
        ROOT: ${{ steps.job.outputs.goroot }}
        TOOLCHAIN: ${{ steps.job.outputs.toolchain }}
      run: |
        if [ -n "$ROOT" ]; then echo "$ROOT/bin" >>"$GITHUB_PATH"; fi
        echo "GOTOOLCHAIN=$TOOLCHAIN" >>"$GITHUB_ENV"
    - name: Run stalemate
      id: stalemate
      shell: bash
      env:
        STALEMATE: ${{ runner.temp }}/stalemate-bin/stalemate
        STALEMATE_COMMAND: ${{ inputs.command }}
        STALEMATE_REPORTS: ${{ inputs.reports }}
        STALEMATE_STORE: ${{ inputs.store }}
        SOURCE: ${{ github.action_path }}
      # The last step checks the exit code, after the artifact was uploaded.
      run: '"$SOURCE/scripts/run-in-ci" || true'
    # A name can be used once in a workflow. The uses in this job are counted; those in other jobs
    # only show when the upload fails.
    - name: Name the artifact
      id: names
      if: ${{ always() && inputs.artifact != '' }}
      shell: bash
      env:
        NAME: ${{ inputs.artifact }}
        USED: ${{ runner.temp }}/stalemate-artifacts
      run: |
        printf '%s\n' "$NAME" >>"$USED"
        uses=$(grep -c -x -F -e "$NAME" "$USED")
        [ "$uses" = 1 ] || NAME=$NAME-$uses
        printf 'first=%s\nsecond=%s-%s-%04x%04x\n' "$NAME" "$NAME" "$GITHUB_JOB" "$RANDOM" "$RANDOM" >>"$GITHUB_OUTPUT"
    # Of the nodes' folders only the logs and traces are kept, since their data may take hundreds of megabytes. A hunt
    # removes the rest itself, except for the ${dir} of an experiment file. The last pattern that matches a file counts.
    # The upload follows symbolic links, so the links "latest" would add further copies of the newest runs.
    - name: Keep reports and runs
      id: first
      if: ${{ always() && inputs.artifact != '' }}
      continue-on-error: true
      uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
      with:
        name: ${{ steps.names.outputs.first }}
        path: |
          ${{ inputs.reports }}
          ${{ inputs.store }}
          hunts
          !${{ inputs.store }}/*/*/nodes/*/*
          ${{ inputs.store }}/*/*/nodes/*/*.log
          ${{ inputs.store }}/*/*/nodes/*/*.jsonl
          ${{ inputs.store }}/*/*/nodes/*/*/server.log
          !${{ inputs.store }}/*/*/nodes/*.data
          !hunts/**/nodes/*.data
          !${{ inputs.store }}/**/latest
          !hunts/**/latest
        if-no-files-found: ignore
    - name: Keep them under another name
      id: second
      if: ${{ always() && steps.first.outcome == 'failure' }}
      continue-on-error: true # GitHub Enterprise Server refuses every upload of this action
      uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
      with:
        name: ${{ steps.names.outputs.second }}
        path: |
          ${{ inputs.reports }}
          ${{ inputs.store }}
          hunts
          !${{ inputs.store }}/*/*/nodes/*/*
          ${{ inputs.store }}/*/*/nodes/*/*.log
          ${{ inputs.store }}/*/*/nodes/*/*.jsonl
          ${{ inputs.store }}/*/*/nodes/*/*/server.log
          !${{ inputs.store }}/*/*/nodes/*.data
          !hunts/**/nodes/*.data
          !${{ inputs.store }}/**/latest
          !hunts/**/latest
        if-no-files-found: ignore
    - name: Warn that nothing was kept
      if: ${{ always() && steps.second.outcome == 'failure' }}
      shell: bash
      run: echo "::warning::The reports and runs were not uploaded. On GitHub Enterprise Server, set the input artifact to an empty string, and upload them in a step of your own."
    - name: Say which name it has
      id: kept
      if: ${{ always() && inputs.artifact != '' }}
      shell: bash
      env:
        FIRST: ${{ steps.names.outputs.first }}
        FIRST_ID: ${{ steps.first.outputs.artifact-id }}
        SECOND: ${{ steps.names.outputs.second }}
        SECOND_ID: ${{ steps.second.outputs.artifact-id }}
      run: echo "artifact=${FIRST_ID:+$FIRST}${SECOND_ID:+$SECOND}" >>"$GITHUB_OUTPUT"
    - name: Check the result
      if: ${{ always() && inputs.fail == 'true' }}
      shell: bash
      env:
        CODE: ${{ steps.stalemate.outputs.exit-code }}
      # Without an exit code, the run failed.
      run: exit "${CODE:-3}"
