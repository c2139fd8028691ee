package stalemate

import (
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// Require fails a test unless a result holds. It takes what Check, CheckFile, Run and fromporcupine.Judge return.
//
// The message tells what happened, and names report.html. That is in a folder that outlives the test:
// stalemate-reports/NAME-OF-THE-TEST beside the test's source. The variable STALEMATE_REPORTS, or the flag
// -artifacts of go test, chooses another. The folder of a run is copied there too.
func Require(t testing.TB, r *Result, err error) {
	t.Helper()
	if r == nil {
		t.Fatalf("stalemate has no answer: %s", inert.Lines(fmt.Sprint(err)))
		return
	}
	if err != nil {
		t.Errorf("stalemate: %s", inert.Lines(err.Error()))
	}
	if r.Answer == Holds {
		return
	}
	t.Errorf("\n%s%s", inert.Lines(r.String()), testreports.Keep(t, r.Dir, r.WriteReport))
}
