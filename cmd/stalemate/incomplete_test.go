package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
)

// healthyEvents returns a passing history in JSONL without a closing line. It has four events for each round.
func healthyEvents(rounds int) string {
	var text strings.Builder
	for i := range rounds {
		fmt.Fprintf(&text, `{"process":0,"type":"invoke","f":"write","value":%[1]d}
{"process":0,"type":"ok","f":"write","value":%[1]d}
{"process":1,"type":"invoke","f":"read","value":null}
{"process":1,"type":"ok","f":"read","value":%[1]d}
`, i)
	}
	return text.String()
}

func TestConvertKeepsAHistoryIncomplete(t *testing.T) {
	t.Chdir(t.TempDir())
	const table = "client,op,value,start_ms,end_ms\n0,write,1,0,1\n1,read,1,2,3\n0,write,2,4,5\n1,read,2,6,7\n"
	edn, _ := stalemate(t, healthyEvents(2)+`{"end":true,"events":8}`, "convert", "-", "--to", "edn")
	for name, text := range map[string]string{
		"miscounted.jsonl": healthyEvents(2) + `{"end":true,"events":12}` + "\n",
		"cut.jsonl":        healthyEvents(2) + `{"process":1,"ty`,
		"cut.edn":          edn + "{:process 1, :ty",
		"unclosed.edn":     "[" + edn,
		"cut.csv":          table + "1,rea",
	} {
		write(t, ".", name, text)
		expectOutcome(t, "check "+name, exitUndecided, "UNDECIDED")
		expectOutcome(t, "convert "+name+" -o once.jsonl", exitHolds, "warning")
		expectOutcome(t, "convert once.jsonl -o twice.jsonl", exitHolds, "warning")
		lines := strings.Split(strings.TrimSpace(fileIn(t, ".", "once.jsonl")), "\n")
		write(t, ".", "array.json", "["+strings.Join(lines, ",\n")+"]")
		write(t, ".", "renamed.jsonl", strings.ReplaceAll(fileIn(t, ".", "once.jsonl"), `"process"`, `"client"`))
		for _, copied := range []string{"once.jsonl", "twice.jsonl", "array.json", "renamed.jsonl"} {
			expectOutcome(t, "check "+copied, exitUndecided, "the source of this history was incomplete")
		}
		for _, format := range []string{"edn", "json"} {
			expectNoChange(t, "convert "+name+" -o out --to "+format, exitFailed, "cannot say that a history is incomplete")
		}
	}
}

// Most tools write whole files without a closing line, so such a file is not known to be incomplete, and passes.
func TestConvertDoesNotVouchForTheEndOfAFile(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, ".", "open.jsonl", healthyEvents(2))
	expectOutcome(t, "convert open.jsonl -o out.jsonl", exitHolds, "")
	expectOutcome(t, "check out.jsonl", exitHolds, "there is no closing line")
	expectOutcome(t, "convert open.jsonl -o out.edn --to edn", exitHolds, "")
	expectOutcome(t, "check out.edn", exitHolds, "PASS")
}

func TestThePipedOutputOfAFailedConversionCannotPass(t *testing.T) {
	t.Parallel()
	long := healthyEvents(1000) // more than convert buffers
	for _, format := range []string{"jsonl", "edn", "json"} {
		out, code := stalemate(t, long+"{\"process\":1,\"type\":oops}\n", "convert", "-", "--to", format)
		written := out[:strings.LastIndex(out, "{")+1] // without the error
		if _, checked := stalemate(t, written, "check", "-"); code == exitHolds || checked == exitHolds {
			t.Errorf("%s: convert exits with %d, and the check of its output with %d", format, code, checked)
		}
	}
}

func TestARunThatHasLostTheEndOfItsHistoryCannotPass(t *testing.T) {
	t.Chdir(t.TempDir())
	expectOutcome(t, deposingRun, exitHolds, "PASS")
	lines := strings.SplitAfter(fileIn(t, "store/latest", runs.HistoryFile), "\n")
	write(t, "store/latest", runs.HistoryFile, strings.Join(lines[:len(lines)-3], ""))
	const lost = "has lost the end of history.jsonl"
	expectNoChange(t, "check store/latest", exitUndecided, lost)
	removeFiles(t, "store/latest/"+runs.VerdictFile)
	expectNoChange(t, "check store/latest", exitUndecided, lost)
	expectNoChange(t, "check store/latest/history.jsonl --require none", exitUndecided, lost)
	expectNoChange(t, "report store/latest --format markdown -o -", exitHolds, "UNDECIDED")
	expectOutcome(t, "convert store/latest -o out.jsonl", exitHolds, lost)
	expectOutcome(t, "check out.jsonl --require none", exitUndecided, lost)
}

func TestTheHistoryOfAnInterruptedRunStaysIncomplete(t *testing.T) {
	t.Chdir(t.TempDir())
	expectOutcome(t, briefRun, exitHolds, "PASS")
	expectOutcome(t, "convert store/latest -o out.jsonl", exitHolds, "")
	expectOutcome(t, "check out.jsonl --require none", exitHolds, "PASS")
	replaceInFile(t, "store/latest", runs.InfoFile, `"finished"`, `"interrupted"`)
	expectOutcome(t, "convert store/latest -o out.jsonl", exitHolds, "")
	expectOutcome(t, "check out.jsonl --require none", exitUndecided, "did not finish")
}

func TestARunThatHasLostItsVerdictAndItsLogCannotPass(t *testing.T) {
	t.Chdir(t.TempDir())
	const log = `{"order":1,"key":null,"value":0,"version":1}` + "\n" + `{"order":2,"key":null,"value":1,"version":2}` + "\n"
	if err := os.Mkdir("run", 0o777); err != nil {
		t.Fatal(err)
	}
	write(t, "run", runs.InfoFile, `{"version":3,"name":"own","system":"own","model":"register","outcome":"finished","logged_writes":2}`)
	write(t, "run", runs.HistoryFile, healthyEvents(2)+`{"end":true,"events":8}`)
	expectNoChange(t, "check run", exitUndecided, "has lost all or a part of log.jsonl")
	write(t, "run", runs.LogFile, strings.SplitAfter(log, "\n")[0])
	expectNoChange(t, "check run", exitUndecided, "has lost all or a part of log.jsonl")
	write(t, "run", runs.LogFile, log+`{"end":true,"writes":2,"complete":true}`)
	expectOutcome(t, "check run", exitHolds, "PASS")
}
