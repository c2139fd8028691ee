# make lint runs golangci-lint with this file, also in the modules of examples.
version: "2"
run:
  build-tags: [examples]
  allow-parallel-runners: true
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
linters:
  default: standard # errcheck, govet, ineffassign, staticcheck and unused
  enable: [exhaustive]
  settings:
    errcheck:
      exclude-functions:
        # Flush returns their error.
        - (*bufio.Writer).Write
        - (*bufio.Writer).WriteByte
        - (*bufio.Writer).WriteString
    exhaustive:
      # Answers and conditions. A default does not count, so a new one shows every switch that must decide about it.
      only-types: ['\.(Answer|About|Class)$', 'verdicts\.Status$']
    staticcheck:
      # Those that staticcheck runs by itself.
      checks: [all, -QF*, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -ST1023]
  exclusions:
    presets: [std-error-handling] # closing, printing and removing
    rules:
      # The printer of reports writes to memory.
      - {linters: [errcheck], path: '^internal/reports/\w+\.go', text: '`p\.(Paint|WriteByte|WriteString)`'}
      # These files are older than the linters. Add none that cmd/internal/dev/lint/exempt.txt does not have.
      - linters: [errcheck, exhaustive, ineffassign]
        path: "^(checker/(internal/objects/compose|internal/isolation/bounds_test)|cmd/internal/(dev/bench/overhead|comparecmd/demo)\
          |cmd/stalemate/(action_steps_test|doctor_test|killed_run_test|run_compose_test|run_sim_test)\
          |internal/histories/acceptance_test|internal/places/(docker/image_test|links/mesh_test|links/stream_test|local/process)\
          |internal/reports/(anomalies|compare_rows|html/page|junit|text)\
          |internal/systems/zookeeper/(ensemble_test|fourletter|fourletter_test|txnlog_test)|workloads/load)\\.go"
