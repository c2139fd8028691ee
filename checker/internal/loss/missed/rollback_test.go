package missed

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestWhatUpsetsANodeBetweenTwoReads(t *testing.T) {
	const reads = "2s a read x; 3s a read x"
	steady := func(h *histories.History) bool {
		r := &rollbackFinder{h: h}
		r.findDisruptions()
		return r.keptStateBetween(0, &h.Operations[1])
	}
	for steps, want := range map[string]bool{
		"1s a read x; 2s start-kill b; 3s stop-kill b; 4s a read x": true,
		"1s a read x; 2s start-kill a; 3s stop-kill a; 4s a read x": false,
		"1s start-kill a; " + reads + "; 4s stop-kill a":            false, // it may have restarted at any time
		"1s start-pause a; " + reads + "; 4s stop-pause a":          true,
		reads + "; 3s start-pause a":                                true,
	} {
		if got := steady(script.History(t, script.Instant, steps)); got != want {
			t.Errorf("%s: steady is %v", steps, got)
		}
	}
	// The leader was noticed after the fault, and may have changed before the second read.
	h := script.History(t, script.Instant, reads+"; 4s start-pause a; 5s b leads earliest=2.5s")
	if steady(h) {
		t.Error("a node is steady although the leader may have changed")
	}
}

// The oracle is a pair of nodes with asynchronous replication, which knows what it discards.
func TestOnlyWritesThatWereDiscardedAreCalledLost(t *testing.T) {
	found := 0
	for seed := range uint64(scale.Count(t, 300)) {
		rng := rand.New(rand.NewPCG(seed, 0))
		steps, discarded := []string{script.Untimed, "n0 leads", "n0 write k0 1", "n0 write k1 2"}, map[int64]bool{}
		state := [2]map[int]int{{0: 1, 1: 2}, {0: 1, 1: 2}}
		var unsent []int
		leader, split := 0, false
		replicate := func() {
			if split {
				steps = append(steps, "stop-cut")
			}
			state[1-leader], unsent, split = maps.Clone(state[leader]), nil, false
		}
		for value := 3; value < 100; value++ {
			switch node, key, p := rng.IntN(2), rng.IntN(2), rng.IntN(20); {
			case p == 0 && !split:
				for _, v := range unsent {
					discarded[int64(v)] = true
				}
				leader, split = 1-leader, true
				steps = append(steps, "start-cut", fmt.Sprintf("n%d leads", leader))
			case p == 1:
				replicate()
			case p < 8 && (node == leader || split):
				state[node][key], unsent, discarded[int64(value)] = value, append(unsent, value), node != leader
				steps = append(steps, fmt.Sprintf("n%d write k%d %d", node, key, value))
			default:
				steps = append(steps, fmt.Sprintf("n%d read k%d %d", node, key, state[node][key]))
			}
		}
		replicate()
		steps = append(steps, "final-reads", fmt.Sprint("n0 read k0 ", state[0][0]), fmt.Sprint("n1 read k0 ", state[1][0]))
		in := inputOf(t, written.Registers, steps...)
		in.Linearizable = verdicts.Violated
		for _, proof := range NewAccount(in).FindingsWith(Lost) {
			found++
			if value, _ := in.History.Data.Unpack(proof.Write.Argument).AsInt(); !discarded[value] {
				t.Fatalf("seed %d: %d was kept: %s", seed, value, strings.Join(steps, "; "))
			}
		}
	}
	if found < scale.Floor(t, 100) {
		t.Errorf("only %d lost writes were found", found)
	}
}
