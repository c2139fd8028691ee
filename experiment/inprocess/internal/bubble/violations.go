package bubble

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// violations has what the nodes of a run have done that must never happen.
type violations struct {
	ignore lab.Ignored
	endRun func() // may be nil

	first, firstIgnored string
	// at is the time of the first in the history, or 0 if that had not begun.
	at time.Duration
}

func (v violations) String() string {
	if v.at == 0 {
		return fmt.Sprintf("%s before the load: %s", lab.BrokenInvariant, v.first)
	}
	return fmt.Sprintf("%s at %s: %s", lab.BrokenInvariant, timetext.Timestamp(v.at), v.first)
}

// Violated ends the run, so that its logs and messages end with the cause.
func (w *worker) Violated(invariant string) {
	invariant = cmp.Or(strings.TrimSpace(invariant), "an error without a text")
	w.mu.Lock()
	defer w.mu.Unlock()
	v := &w.violations
	if v.first != "" || invariant == v.firstIgnored {
		return
	}
	if line, _, _ := strings.Cut(invariant, "\n"); v.ignore.Has(lab.BrokenInvariant + ": " + line) {
		v.firstIgnored = cmp.Or(v.firstIgnored, invariant)
		return
	}
	v.first = invariant
	if !w.historyBegan.IsZero() {
		v.at = seeded.Now().Sub(w.historyBegan)
	}
	stopDebugger(v.String())
	if v.endRun != nil {
		v.endRun()
	}
}

func (w *worker) StandardOutput(log io.Writer) io.Writer { return testOutput{w, log} }

// testOutput is the standard output of a node. It notices a line with which the node fails the test.
type testOutput struct {
	worker *worker
	log    io.Writer
}

var failsTheTest = []string{"testing.(*common).Error", "testing.(*common).Errorf", "testing.(*common).Fatal", "testing.(*common).Fatalf"}

func (o testOutput) Write(b []byte) (int, error) {
	for frame := range seeded.CallerFrames(32) {
		if slices.Contains(failsTheTest, frame.Function) {
			o.worker.Violated(string(b))
		}
	}
	return o.log.Write(b)
}
