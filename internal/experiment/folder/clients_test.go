package folder

import (
	"os"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// sawOf is a run whose clients saw some lines.
func sawOf(t *testing.T, lines ...string) *runs.Run {
	t.Helper()
	run, err := runs.Create(t.TempDir(), runs.Info{Name: "r"})
	must(t, err)
	must(t, run.WriteFile(runfolder.ClientsFile, []byte(strings.Join(lines, ""))))
	return run
}

const (
	lineInvoke = `{"index":0,"time":5,"process":0,"type":"invoke","f":"read","key":"t-0","value":null}` + "\n"
	lineOK     = `{"index":1,"time":9,"process":0,"type":"ok","f":"read","key":"t-0","value":"1@0"}` + "\n"
	lineCut    = `{"index":2,"time":11,"process":1,"ty`
	lineEnd    = `{"end":true,"events":2}` + "\n"
)

func TestHistoryIsAsWholeAsWhatClientsSaw(t *testing.T) {
	truth := []protocol.Change{{Partition: protocol.Partition{Topic: "t"}, Leader: 1, Order: 1}}
	for rule, test := range map[string]struct {
		lines []string
		whole bool
	}{
		"it ends":                  {[]string{lineInvoke, lineOK, lineEnd}, true},
		"it was cut after a line":  {[]string{lineInvoke, lineOK}, false},
		"it was cut within a line": {[]string{lineInvoke, lineOK, lineCut}, false},
	} {
		t.Run(rule, func(t *testing.T) {
			run := sawOf(t, test.lines...)
			_, err := CompleteHistory(run, truth)
			must(t, err)
			h, err := run.History()
			must(t, err)
			if h.Whole != test.whole || len(h.Operations) != 2 {
				t.Errorf("%d operations, whole: %v", len(h.Operations), h.Whole)
			}
		})
	}
}

func TestHistoryThatCannotBeCompletedIsNotBegun(t *testing.T) {
	run := sawOf(t, "no history")
	if _, err := CompleteHistory(run, nil); err == nil {
		t.Error("no error")
	}
	entries, err := os.ReadDir(run.Dir)
	must(t, err)
	if len(entries) != 2 { // run.json and what clients saw
		t.Errorf("left: %v", entries)
	}
}
