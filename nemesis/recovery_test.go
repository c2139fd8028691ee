package nemesis

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// playOnThree has a nemesis play a script on three nodes. It returns how long that took, the number of faults,
// and the lines that were missed.
func playOnThree(t *testing.T, text string, n *Nemesis) (string, error) {
	script, err := ParseScript([]byte(text), "s", Settings{})
	if err != nil {
		t.Fatal(err)
	}
	var events []histories.Event
	var missed []string
	n.Cluster = newFake(3)
	n.Script = script
	n.Rand = rand.New(rand.NewPCG(1, 2))
	n.Note = func(e histories.Event) { events = append(events, e) }
	n.Missed = func(why string) { missed = append(missed, why) }
	start := time.Now()
	err = n.Run(t.Context())
	return fmt.Sprintf("%v, %d faults, %v", time.Since(start), len(histories.FaultSpans(events)), missed), err
}

func TestAScriptEndsIfTheClusterDoesNotRecover(t *testing.T) {
	const text = "at 0s for 1s pause-node n1\nat 2s for 5s await recovery\nat 3s for 1s kill-node n2\n"
	const stalled = "1 faults, [s:2: await recovery: no write succeeded after the faults had ended]"
	for _, c := range []struct {
		write time.Duration
		again int
		want  string
	}{
		{6 * time.Second, 0, "8s, 2 faults, []"},
		{8 * time.Second, 0, "7s, " + stalled},
		{8 * time.Second, 1, "10s, 2 faults, []"},
		{time.Hour, 2, "17s, " + stalled},
	} {
		synctest.Test(t, func(t *testing.T) {
			overdue := func() bool {
				c.again--
				return c.again >= 0
			}
			got, err := playOnThree(t, text, &Nemesis{Writes: slowWrites{write: time.Now().Add(c.write)}, Overdue: overdue})
			if got != c.want || err != nil {
				t.Errorf("got %s and %v, want %s", got, err, c.want)
			}
		})
	}
}

func TestAScriptEndsAtARecoveryOnceItIsEnough(t *testing.T) {
	const text = "at 0s for 1s pause-node n1\nat 0s for 1s kill-node on n3 election within 1m\nat 2s await recovery\n" +
		"at 3s for 1s kill-node n2\nat 5s await recovery\n"
	for enough, want := range map[bool]string{true: "2s, 1 faults, []", false: "5s, 2 faults, []"} {
		synctest.Test(t, func(t *testing.T) {
			got, err := playOnThree(t, text, &Nemesis{Enough: func() bool { return enough }})
			if got != want || err != nil {
				t.Errorf("got %s and %v, want %s", got, err, want)
			}
		})
	}
}
