package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func checkLeaders(t *testing.T, input string, flags string, want int, says ...string) {
	t.Helper()
	out, code := stalemate(t, input, strings.Fields("check --require none "+flags)...)
	out = strings.Join(strings.Fields(out), " ")
	for _, text := range says {
		if code != want || !strings.Contains(out, text) {
			t.Errorf("%s: expected exit code %d and %q, found %d: %s", flags, want, text, code, out)
		}
	}
}

func TestConditionsOnLeadersRestOnEvidence(t *testing.T) {
	t.Parallel()
	const gate, limit = "--fail-on stale-leader", "--max-overlap 1s"
	for _, test := range []struct {
		file, flags string
		code        int
		says        string
	}{
		{"key-leader-lists.jsonl", gate, exitViolated, "the deposed leader n1 served stale reads of x"},
		{"polled-roles.jsonl", gate + " -v", exitViolated, "leaders n1, n2 from 4.0 s"},
		{"noticed-late.jsonl", gate, exitViolated, "4.2 s n2 took over"},
		{"paused-leader-answers.jsonl", limit, exitViolated, "n1 still answered 2491 ms after"},
		{"resumed-primary.jsonl.gz", limit, exitViolated, "p1 still answered on path primary 1321 ms after"},
		{"resumed-primary.jsonl.gz", "", exitHolds, "p1 acknowledged the change of k3 to 62 after p3 had taken over"},
		{"demoted-standby.jsonl.gz", gate, exitUndecided, "nothing shows when p1 gave up the lead"},
		{"demoted-standby.jsonl.gz", "-v " + limit, exitUndecided, "margin 17.7 s"},
		{"leader-of-shard.jsonl", gate, exitUndecided, "give each operation the field shard"},
		{"first-leader-unrecorded.jsonl", gate, exitUndecided, "record every leader, also the first"},
		{"first-leader-unrecorded.jsonl", limit + " -v", exitUndecided, "no other is recorded"},
		{"first-leader-unrecorded.jsonl", "--fail-on untested", exitUndecided, "does not say who led before 4.0 s"},
		{"first-of-two-unrecorded.jsonl", gate + ",untested", exitUndecided, "the read at n1 that returned at 7.010 s (event 11)"},
		{"only-leads.jsonl", gate, exitUndecided, "record when nodes resign"},
		{"only-leads-overlap.jsonl", limit, exitUndecided, "with an overlap of up to 2900 ms"},
		{"only-leads-overlap.jsonl", "--max-overlap 3s -v", exitHolds, "0.00 to 2.90"},
		{"follower-catches-up.jsonl", gate, exitUndecided, "n1 may have been a deposed leader"},
		{"planned-handover.jsonl", gate, exitUndecided, "nothing shows when n1 gave up the lead"},
	} {
		checkLeaders(t, "", filepath.Join("testdata", "leaders", test.file)+" "+test.flags, test.code, test.says)
	}
}

func TestOnlyADeclaredAssumptionClearsAStaleRead(t *testing.T) {
	t.Parallel()
	const gate = "- --fail-on stale-leader"
	const declaration = `{"time":0,"process":"cluster","type":"info","f":"guarantees","value":["%s"]}` + "\n"
	restarts := editedLeaders(t, filepath.Join("..", "verdicts", "old-leader-restarts.jsonl"))
	checkLeaders(t, restarts, gate, exitUndecided, "once the restarted node says that it follows")
	checkLeaders(t, fmt.Sprintf(declaration, "isolation")+restarts, gate, exitUndecided, "may have been a deposed leader's")
	checkLeaders(t, fmt.Sprintf(declaration, "returns-following")+restarts, gate, exitHolds, "PASS")
}

// editedLeaders returns a file of testdata/leaders without its closing line, and with some replacements.
func editedLeaders(t *testing.T, file string, replacements ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", "leaders", file))
	if err != nil {
		t.Fatal(err)
	}
	events, _, _ := strings.Cut(string(text), `{"end"`)
	return strings.NewReplacer(replacements...).Replace(events)
}

func TestTheRemedyDecidesAnOpenRead(t *testing.T) {
	t.Parallel()
	const gate = "- --fail-on stale-leader"
	for _, leader := range []string{`"key":"shard-0"`, `"shard":"shard-0"`} {
		inShard := editedLeaders(t, "leader-of-shard.jsonl", `"key":"a"`, `"key":"a","shard":"shard-0"`, `"key":"shard-0"`, leader,
			`"f":"stop-isolate","value":["n1"]`, `"f":"resigns","node":"n1",`+leader)
		for _, flags := range []string{"", " --strict-input", " --order time"} {
			checkLeaders(t, inShard, gate+flags, exitViolated, "the deposed leader n1 served stale reads of shard-0")
		}
	}
	declared := `{"time":0,"process":"cluster","type":"info","f":"leader-only","value":[""]}` + "\n"
	checkLeaders(t, declared+editedLeaders(t, "only-leads-overlap.jsonl"), "- --max-overlap 1s", exitViolated, "n1 still answered 5900 ms after")
	const takeover = `"node":"n2","epoch":2}`
	resigned := takeover + "\n" + `{"time":4000000000,"process":"cluster","type":"info","f":"resigns","node":"n1"}`
	checkLeaders(t, editedLeaders(t, "planned-handover.jsonl", takeover, resigned), gate, exitHolds, "PASS")
}

func TestEarliestIsOnTheClockOfItsFile(t *testing.T) {
	t.Parallel()
	for flags, at := range map[string]func(second int) string{
		"--time-unit ms": func(s int) string { return fmt.Sprint(s * 1000) },
		"":               func(s int) string { return fmt.Sprint(1_800_000_000_000 + int64(s)*1000) },
		"--order time":   func(s int) string { return fmt.Sprintf(`"2026-01-01T00:00:%02dZ"`, s) },
	} {
		for lastClaim, code := range map[int]int{4: exitUndecided, 8: exitViolated} {
			var history strings.Builder
			for second, fields := range []string{
				`"process":"cluster","type":"info","f":"leads","node":"a"`,
				`"process":0,"type":"invoke","f":"write","value":1,"node":"a"`, `"process":0,"type":"ok","f":"write","value":1`,
				`"process":"cluster","type":"info","f":"leads","node":"b"`,
				`"process":0,"type":"invoke","f":"write","value":2,"node":"b"`, `"process":0,"type":"ok","f":"write","value":2`,
				`"process":1,"type":"invoke","f":"read","node":"a"`, `"process":1,"type":"ok","f":"read","value":1`,
				`"process":"cluster","type":"info","f":"resigns","node":"a","earliest":` + at(lastClaim),
			} {
				fmt.Fprintf(&history, "{\"time\":%s,%s}\n", at(second), fields)
			}
			checkLeaders(t, history.String(), "- --fail-on stale-leader "+flags, code, "deposed leader")
		}
	}
}

func TestEveryReportSaysThatAReadIsOpen(t *testing.T) {
	t.Parallel()
	for _, format := range []string{"html", "markdown", "junit", "sarif", "json"} {
		out, _ := stalemate(t, "", "report", "testdata/leaders/only-leads.jsonl", "--require", "ordered-lag", "--fail-on", "stale-leader", "--format", format, "-o", "-")
		if !strings.Contains(out, "may have been a deposed leader") || !strings.Contains(out, "record when nodes resign") {
			t.Errorf("%s: %.2000s", format, out)
		}
	}
}
