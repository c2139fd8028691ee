package leadership

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	notation "github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// readsOf returns the steps of a script in which a broker gives some answers about t-0, such as "b1/11".
func readsOf(broker string, answers ...string) string {
	var steps []string
	for _, text := range answers {
		_, epoch, _ := ParseText(text)
		steps = append(steps, fmt.Sprintf("%s read t-0 %s version=%d", broker, text, epoch))
	}
	return strings.Join(steps, "; ")
}

// commitsOf returns changes of t-0 that were committed before the first read.
func commitsOf(values ...string) (truth []protocol.Change) {
	for i, text := range values {
		leader, epoch, _ := ParseText(text)
		truth = append(truth, protocol.Change{Partition: protocol.Partition{Topic: "t"}, Leader: leader, Epoch: epoch, Order: int64(i), At: time.Duration(i - len(values))})
	}
	return protocol.Since(truth, 0)
}

func checkMerged(t *testing.T, events []histories.Event, truth []protocol.Change) *verdicts.Verdict {
	t.Helper()
	h, err := histories.FromEvents(Merge(events, truth))
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Leadership, Promise: verdicts.None})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// wantDivergent checks a script twice: with the store's changes, and with the changes that the
// clients saw.
func wantDivergent(t *testing.T, want bool, truth []protocol.Change, story ...string) {
	t.Helper()
	events := notation.Events(t, story...)
	for source, changes := range map[string][]protocol.Change{"committed": truth, "observed": Observed(events)} {
		if v := checkMerged(t, events, changes); (v.Class == verdicts.ClassDivergent) != want {
			t.Errorf("with the %s changes: got %s (%s), want divergent: %v, for %q", source, v.Class, v.Reason, want, story)
		}
	}
}

func TestTornReadsAndTwoLeaders(t *testing.T) {
	truth := commitsOf("b1/10", "b1/11", "b3/12", "b2/13")
	witness := "1s start-kill c1; default path=broker; " + readsOf("b1", "b1/10", "b1/11", "b3/12", "b2/13") + "; default path=role"
	for _, c := range []struct {
		name, reads string
		isDivergent bool
	}{
		{"the new leader with the old epoch", readsOf("b2", "b1/11", "b3/11", "b3/12"), false},
		{"the old leader with the new epoch", readsOf("b3", "b1/11", "b1/12", "b3/12"), false},
		{"across several changes", readsOf("b2", "b1/10", "b1/13", "b2/13"), false},
		{"twice within a moment", readsOf("b2", "b1/11", "b3/11", "b3/11", "b3/12"), false},
		{"no leader yet after a start", readsOf("b3", "none/12", "b3/12"), false},
		{"as the last answer before a crash", readsOf("b2", "b1/11", "b3/11"), false},

		{"for longer", readsOf("b2", "b1/11", "b3/11") + "; 5s " + readsOf("b2", "b3/11", "b3/12"), true},
		{"again after the right answer", readsOf("b2", "b3/11", "b1/11", "b3/11", "b3/12"), true},
		{"at two brokers", readsOf("b2", "b3/11", "b3/12") + ";" + readsOf("b3", "b3/11", "b3/12"), true},
		{"on the path broker", "default path=broker;" + readsOf("b2", "b1/11", "b3/11", "b3/12"), true},
		{"with the leader of no change nearby", readsOf("b2", "b1/11", "b2/11", "b3/12"), true},
		{"after a newer epoch", readsOf("b2", "b3/12", "b3/11", "b3/12"), true},
		{"before an older epoch", readsOf("b3", "b1/11", "b1/12", "b1/11"), true},
		{"in a final read", "final-reads;" + readsOf("b3", "b3/13"), true},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantDivergent(t, c.isDivergent, truth, "ordered-per-key role", witness, c.reads)
		})
	}
	t.Run("two brokers disagree, and nothing shows which is right", func(t *testing.T) {
		events := notation.Events(t, "ordered-per-key role; default path=role", readsOf("b1", "b1/11", "b3/12"), readsOf("b2", "b3/11", "b3/12"))
		if v := checkMerged(t, events, Observed(events)); v.Class != verdicts.ClassDivergent {
			t.Errorf("got %s, want divergent", v.Class)
		}
	})
	t.Run("without the declaration", func(t *testing.T) {
		wantDivergent(t, true, truth, witness, readsOf("b2", "b1/11", "b3/11", "b3/12"))
	})
}

// Brokers apply random changes, skip some, and one of them is caught between the two assignments. That never counts,
// unless the broker keeps the torn value.
func TestOnlyALastingTornValueCounts(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 124))
		leaders := make([]int32, 8)
		var values []string
		for epoch := range leaders {
			leaders[epoch] = 1 + r.Int32N(3)
			values = append(values, Text(leaders[epoch], int32(epoch)))
		}
		from := r.Int32N(5)
		to := from + 1 + r.Int32N(3)
		if leaders[from] == leaders[to] {
			continue
		}
		torn := []string{Text(leaders[to], from), Text(leaders[from], to)}[r.IntN(2)]
		beginning := []string{
			"ordered-per-key role; 1s start-kill c1; default path=role",
			readsOf("b1", values...), readsOf("b3", values...), readsOf("b2", values[r.Int32N(from+1)], torn),
		}
		truth := commitsOf(values...)
		wantDivergent(t, false, truth, append(beginning, readsOf("b2", values[to:]...))...)
		wantDivergent(t, true, truth, append(beginning, "9s "+readsOf("b2", torn), readsOf("b2", values[to:]...))...)
	}
}
