package requirementtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// tableOf returns the reads and writes of a story as a script would log them: one line for each, in whole milliseconds.
// Unlike a history, such a table does not order the events that have one time.
func tableOf(t *testing.T, story *asyncstore.Story) string {
	t.Helper()
	lines := []string{"client,op,key,value,node,start_ms,end_ms"}
	invoked := map[histories.Process]time.Duration{}
	for _, e := range script.Events(t, story.Steps...) {
		at := time.Duration(e.Time)
		if e.Type == histories.Invoke {
			invoked[e.Process] = at
		}
		if e.Type == histories.OK {
			value := strings.TrimPrefix(e.Value.EDN(), "nil")
			start := invoked[e.Process].Milliseconds()
			lines = append(lines, fmt.Sprintf("%d,%s,%s,%s,%s,%d,%d", e.Process.Client, e.F, e.Key, value, e.Node, start, at.Milliseconds()))
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

func TestRoundedTimesNeverMakeAHealthyStoreDivergent(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	file := filepath.Join(t.TempDir(), "requests.csv")
	options := checker.Options{Promise: checker.OrderedLag}
	passes := 0
	for seed := range uint64(scale.Count(t, runsInFull)) {
		story := asyncstore.SimulateFastStore(seed).Render(asyncstore.Evidence{FinalReads: true})
		table := tableOf(t, story)
		if err := os.WriteFile(file, []byte(table), 0o600); err != nil {
			t.Fatal(err)
		}
		read, err := formats.ReadFile(t.Context(), file, convert.Options{}.ForCheck(options))
		if err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, table)
		}
		h := read.History
		v, err := checker.Check(t.Context(), h, options)
		if err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, table)
		}
		if v.Kept == checker.Violated {
			failed.add(t, "a healthy store breaks ordered lag", fmt.Sprintf("seed %d\n%s", seed, table))
		}
		if v.Kept == checker.Holds {
			passes++
		}
	}
	requireShare(t, "ordered lag holds", passes, 90)
}
