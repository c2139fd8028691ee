package virtual

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/paxos"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestABugOfEachStoreIsFound(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for name, cluster := range map[string]inprocess.Cluster[host.Store]{"raft": Raft(planted.LeaseRead), "isr": ISR("early-shrink")} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(testreports.Variable, t.TempDir())
			o := cluster.Search(t, 2*time.Minute)
			if len(o.Findings) == 0 || o.Findings[0].Result.Answer != stalemate.Violated {
				t.Fatalf("%+v", o)
			}
		})
	}
}

func TestTheCorrectStoresPass(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Setenv(testreports.Variable, t.TempDir())
	Raft(planted.None).Hunt(t, 2*time.Second)
	ISR(planted.None).Hunt(t, 2*time.Second)
}

func TestALeaseIsSafeOnlyWithinItsDrift(t *testing.T) {
	needs.Declare(t, needs.Slow)
	if flag.Lookup("stalemate.seeded").Value.String() == "false" || runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("it needs the seeded runtime")
	}
	for _, test := range []struct {
		bug   planted.Bug
		fault string
		want  stalemate.Answer
	}{
		{planted.None, "at 0s for 4s clock-slow-leader 1.05x", stalemate.Holds},
		{planted.None, "at 0s for 4s clock-slow-leader 3x", stalemate.Violated},
		{planted.None, "at 1100ms for 3s clock-behind-leader", stalemate.Holds},
		{paxos.WallClockLease, "at 1100ms for 3s clock-behind-leader", stalemate.Violated},
	} {
		t.Run(fmt.Sprint(test.bug, " ", test.fault), func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "schedule.txt")
			if err := os.WriteFile(file, []byte(test.fault+"\nat 1s for 3s isolate-leader\n"), 0o666); err != nil {
				t.Fatal(err)
			}
			c := Paxos(test.bug)
			c.Settings = map[string]string{"schedule": file, "seed": "1"}
			if r := c.Run(t, ""); r.Answer != test.want {
				t.Error(r)
			}
		})
	}
}

// TestMain leaves shrinking to the tests of package inprocess.
func TestMain(m *testing.M) {
	if err := flag.Set("stalemate.shrink", "false"); err != nil {
		log.Fatal(err)
	}
	os.Exit(m.Run())
}

// TestOneTry is how make hunt-bench hunts in virtual time. The flags of package inprocess give the time and the seed.
func TestOneTry(t *testing.T) {
	file := os.Getenv("OUTCOME")
	if file == "" {
		needs.Declare(t, needs.Caller) // make hunt-bench runs it
	}
	var outcome inprocess.Outcome
	switch bug := planted.Bug(os.Getenv("BUG")); os.Getenv("STORE") {
	case "isr":
		outcome = searchAsAsked(t, ISR(bug))
	case "paxos":
		outcome = searchAsAsked(t, Paxos(bug))
	default:
		outcome = searchAsAsked(t, Raft(bug))
	}
	t.Log(outcome.Summary)
	for _, f := range outcome.Findings {
		t.Log(f.Text)
	}
	text, err := json.Marshal(outcome)
	if err == nil {
		err = os.WriteFile(file, text, 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// searchAsAsked takes the faults from the variable FAULTS. NO_INVARIANT leaves only what clients see.
func searchAsAsked[S any](t *testing.T, c inprocess.Cluster[S]) inprocess.Outcome {
	c.Faults = os.Getenv("FAULTS")
	if os.Getenv("NO_INVARIANT") != "" {
		c.Invariant = nil
	}
	return c.Search(t, time.Minute)
}
