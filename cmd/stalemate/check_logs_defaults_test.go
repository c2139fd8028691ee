package main

import (
	"encoding/json"
	"encoding/xml"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/text/junit"
)

func TestOneRuleDecidesOnLogsInEveryFormat(t *testing.T) {
	inSavedLogs(t)
	for args, want := range map[string]int{
		"kafka-clean-handover":                                     exitHolds,
		"copies-agree":                                             exitHolds,
		"logs-briefly-deposed":                                     exitHolds,
		"logs-briefly-deposed --fail-on stale-leader":              exitViolated,
		"logs-briefly-deposed --max-overlap 10s":                   exitViolated,
		"kafka-still-leading":                                      exitViolated,
		"kafka-still-leading --allow lost-writes":                  exitViolated,
		"kafka-still-leading --allow stuck":                        exitHolds,
		"kafka-still-leading --require none":                       exitHolds,
		"kafka-still-leading --allow stuck --fail-on stale-leader": exitViolated,
		// Only producers with acks=1 have lost the dropped records, and the logs do not show whether there were any.
		"kafka-deposed-truncates":                     exitUndecided,
		"kafka-deposed-truncates --allow stuck":       exitUndecided,
		"kafka-deposed-truncates --allow lost-writes": exitHolds,
		"unclean-election.log":                        exitUndecided,
		"unclean-election.log --allow lost-writes":    exitHolds,
		// The logs may have been saved before the change was made.
		"change-reached-no-broker":                          exitUndecided,
		"change-reached-no-broker --allow stuck":            exitHolds,
		"zookeeper-did-not-answer":                          exitUndecided,
		"zookeeper-did-not-answer --allow stuck,divergence": exitUndecided,
		"zookeeper-did-not-answer --require none":           exitHolds,
		"below-watermark-one-file.log":                      exitViolated,
		"below-watermark-one-file.log --allow divergence":   exitViolated,
		"below-watermark-one-file.log --require none":       exitHolds,
		"srvr-stale-then-healed":                            exitUndecided,
		"srvr-stale-then-healed --fail-on stale-leader":     exitViolated,
	} {
		const reports = "check --report junit=junit --report sarif=sarif --report markdown=markdown --report json=json "
		out, code := stalemate(t, "", strings.Fields(reports+args)...)
		label := map[int]string{exitHolds: "PASS: ", exitViolated: "FAIL: ", exitUndecided: "UNDECIDED: "}[want]
		if code != want || !strings.HasPrefix(out, label) || !strings.HasPrefix(fileIn(t, "", "markdown"), "## "+label) {
			t.Errorf("%s: exit code %d, want %d:\n%s", args, code, want, out)
			continue
		}
		for format, got := range exitCodesOfLogReports(t) {
			if got != want {
				t.Errorf("%s: the report in %s stands for the exit code %d, want %d", args, format, got, want)
			}
		}
		isAllowed := want == exitHolds && strings.Contains(args, " --")
		if isAllowed != (want == exitHolds && strings.Contains(fileIn(t, "", "junit"), "but allowed: ")) {
			t.Errorf("%s: JUnit must show a skipped case if and only if something was allowed", args)
		}
	}
}

// exitCodesOfLogReports returns the exit code that a pipeline would infer from each report in the working directory.
func exitCodesOfLogReports(t *testing.T) map[string]int {
	t.Helper()
	var report forensics.Report
	if err := json.Unmarshal([]byte(fileIn(t, "", "json")), &report); err != nil {
		t.Fatal(err)
	}
	var tests junit.Report
	if err := xml.Unmarshal([]byte(fileIn(t, "", "junit")), &tests); err != nil {
		t.Fatal(err)
	}
	var sarif struct {
		Runs []struct {
			Results []struct{ Level, Kind string }
		}
	}
	if err := json.Unmarshal([]byte(fileIn(t, "", "sarif")), &sarif); err != nil {
		t.Fatal(err)
	}
	hasError, hasOpenResult := false, false
	for _, result := range sarif.Runs[0].Results {
		hasError = hasError || result.Level == "error"
		hasOpenResult = hasOpenResult || result.Kind == "open"
	}
	exitCode := func(fails, isUndecided bool) int {
		switch {
		case fails:
			return exitViolated
		case isUndecided:
			return exitUndecided
		}
		return exitHolds
	}
	return map[string]int{
		"JSON":  report.Final.ExitCode,
		"JUnit": exitCode(tests.Failures > 0, tests.Errors > 0),
		"SARIF": exitCode(hasError, hasOpenResult),
	}
}
