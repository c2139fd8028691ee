package isolation_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Whenever a check is ended, what it says by then is what it would have said, and the rest is
// undecided for the reason that was given.
func TestACheckThatIsEndedSaysNothingWrong(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 7))
	decided, open := 0, 0
	for range max(5, tries(t)/50) {
		txns := weakStore(r)
		for _, c := range []struct {
			check func(*histories.History, isolation.Stop) (*isolation.Result, error)
			value func(*txn, histories.Type) histories.Value
		}{{isolation.Check, value}, {isolation.CheckRegisters, registerValue}} {
			h := record(t, txns, c.value)
			whole, err := c.check(h, nil)
			if err != nil {
				t.Fatal(err)
			}
			for most, ended := 0, true; ended; most++ {
				asked := 0
				ended = false
				got, err := c.check(h, func(int64) string {
					if asked++; asked > most {
						ended = true
						return "enough"
					}
					return ""
				})
				if err != nil {
					t.Fatal(err)
				}
				if ended && got.Reason != "enough" {
					t.Fatalf("ended for the reason %q", got.Reason)
				}
				for _, l := range verdicts.IsolationLevels() {
					switch got.Levels[l] {
					case verdicts.Undecided:
						open++
					case whole.Levels[l]:
						decided++
					default:
						t.Fatalf("%s is %q when ended at look %d, and %s in the end\n%s", l, got.Levels[l], most, whole.Levels[l], show(txns))
					}
					if got.Levels[l] == verdicts.Violated && len(got.Anomalies) == 0 {
						t.Fatalf("%s is broken, and nothing shows it", l)
					}
				}
				if got.Lag != verdicts.Undecided && got.Lag != whole.Lag {
					t.Fatalf("lag is %q when ended at look %d, and %s in the end\n%s", got.Lag, most, whole.Lag, show(txns))
				}
				if got.Measured && len(got.Stale) != len(whole.Stale) {
					t.Fatalf("%d stale reads, and %d in the end", len(got.Stale), len(whole.Stale))
				}
			}
		}
	}
	if decided < 50 || open < 50 {
		t.Errorf("%d answers were given and %d left open", decided, open)
	}
}

// A bug must not look like a check that was ended.
func TestOtherPanicsAreNotSwallowed(t *testing.T) {
	defer func() {
		if r := recover(); r != "bug" {
			t.Errorf("recovered %v", r)
		}
	}()
	_, _ = isolation.Check(atOnce(t, "txn [[:append x 1]]"), func(int64) string { panic("bug") })
}

// Each write of the key that is being joined needs a place, a version and a slot in a table.
func TestTheWritesOfAKeyCountAsMemory(t *testing.T) {
	const writes = 1000
	var txn strings.Builder
	for n := range writes {
		fmt.Fprintf(&txn, "[:w x %d] ", n)
	}
	var most int64
	_, err := isolation.CheckRegisters(atOnce(t, "txn ["+txn.String()+"]"), func(held int64) string {
		most = max(most, held)
		return ""
	})
	if err != nil || most < 100*writes {
		t.Errorf("at most %d bytes were asked for: %v", most, err)
	}
}

func TestLongWorkAsksNowAndThenWhetherToStop(t *testing.T) {
	asked := 0
	isolation.Look(100_000, func(int64) string {
		asked++
		return ""
	})
	if asked < 1 || asked > 100 {
		t.Errorf("asked %d times", asked)
	}
}
