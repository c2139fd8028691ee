package checker

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestWritesThatWereRolledBackAreCalledLost(t *testing.T) {
	const start = "a leads; a write x 1; b read x 1; start-cut; a write x 2; a write x 3; a read x 3; "
	for _, test := range []struct {
		rule, steps string
		lost        int
	}{
		{"all nodes end without them", "stop-cut; final-reads; a read x 1; b read x 1", 2},
		{"one node is stuck", "stop-cut; final-reads; a read x 3; b read x 1", 0},
		{"the node goes on without them", "stop-cut; a write y 5; a read y 5; a read x 1; b read x 1; a write x 4; a read x 4", 2},
		{"the node builds on the old value", "stop-cut; a read x 1; b read x 1; a cas x [1 4]; a read x 4", 2},
		{"it had shown an older write before", "stop-cut; a read y nil; a write y 5; a read y 5; a read x 1; b read x 1; a write x 4; a read x 4", 2},
		{"a write that survives has overwritten them", "a write x 4; a read x 4; a read x 1; b read x 1; a read x 4", 0},
		{"the node replays its log, and they are overwritten", "stop-cut; a read x 1; b read x 1; a write x 4; a read x 4", 0},
		{"the node restarts again", "stop-cut; a write y 5; a read y 5; start-kill; stop-kill; a read x 1; b read x 1; a write x 4", 0},
		{"the node replays its log", "stop-cut; a read x 1; b read x 1; a read x 3", 0},
		{"another node has one", "stop-cut; a write y 5; a read y 5; a read x 1; b read x 2", 1},
		{"the successor goes on without them", "b leads; b write y 5; b read y 5; b read x 1; a read x 3", 2},
		{"the successor acknowledges a write without them", "b leads; b write y 5; b read x 1", 2},
		{"the successor may still be applying its log", "b leads; b read x 1; b write y 5", 0},
		{"the successor has had them", "b read x 3; b leads; b write y 5; b read y 5; b read x 1; b write x 4", 0},
		{"the successor restarts", "b leads; b write y 5; b read y 5; start-kill; stop-kill; b read x 1; b write x 4", 0},
		{"the successor gets them later", "b leads; b write y 5; b read y 5; b read x 1; b read x 3", 0},
		{"the old value was written again", "a write x 1; b read x 9; stop-cut; final-reads; a read x 1; b read x 1", 0},
	} {
		v, err := Check(script.History(t, script.Untimed, start+test.steps), Options{Model: CASRegister})
		if err != nil {
			t.Fatal(err)
		}
		if (v.Lost != nil) != (test.lost > 0) || (v.Lost != nil && (v.Lost.Writes != test.lost || !strings.HasPrefix(v.Reason, v.LostText()))) {
			t.Errorf("%s: %v, want %d: %s", test.rule, v.Lost, test.lost, v.Reason)
		}
	}
}

func TestAddsThatWereRolledBackAreCalledLost(t *testing.T) {
	for _, test := range []struct {
		model Model
		a, b  string // the final reads
		lost  int
	}{
		{Set, "[1]", "[1]", 2}, {Set, "[1,2]", "[1,3]", 0}, {Set, "[1,2,3]", "[1,2,3]", 0},
		{Counter, "1", "1", 2}, {Counter, "3", "3", 1}, {Counter, "6", "1", 0},
	} {
		h := script.History(t, script.Untimed, "a add x 1; a add x 2; a add x 3; final-reads",
			"a read x "+test.a, "b read x "+test.b)
		v, err := Check(h, Options{Model: test.model})
		if err != nil {
			t.Fatal(err)
		}
		if (v.Lost != nil) != (test.lost > 0) || (v.Lost != nil && *v.Lost != (Lost{test.lost, 3})) {
			t.Errorf("%+v: %v: %s", test, v.Lost, v.Reason)
		}
	}
}

func TestWhatIsNotKnownToBeRolledBack(t *testing.T) {
	const back = "a write 1 key=1; start-cut a; a write 2 key=1; a read 2 key=1; stop-cut a; a write 5 key=2; a read 5 key=2; "
	checkScripts(t, []scriptCase{
		{"write 1; write 2; final-reads; read 1", Options{}, "violated, 1 writes lost"},
		{"write 1; write 2; final-reads settled=false; read 1", Options{}, "violated, no writes lost"},
		{"read 1; write 1; final-reads; read 1", Options{}, "violated, no writes lost"},
		{"add 0; add 1; final-reads; read 0", Options{}, "violated, 1 writes lost"},
		{"add 1; final-reads settled=false; read 0", Options{}, "violated, no writes lost"},
		{"add 1 key=1; add 1 key=2; final-reads; read [] key=1", Options{}, "violated, 1 writes lost"},
		// The first read of 5 shows that the node was past 2, although the second is still under way.
		{back + "1: a read 5 key=2 lasts=15ms; a read 1 key=1", Options{}, "violated, 1 writes lost"},
	})
}

func TestAValueThatWasReadTooEarlyIsNotLost(t *testing.T) {
	const steps = "b read x 1; a leads; a write x 1; a write x 2; b leads; b write y 5; b read y 5; b read x 1"
	v, err := Check(script.History(t, script.Untimed, steps), Options{})
	if err != nil || v.Lost == nil || *v.Lost != (Lost{1, 3}) {
		t.Errorf("got %+v, %v, want only the write of 2 lost", v, err)
	}
}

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
		h := script.History(t, steps...)
		_, s, err := newSpec(h, &Options{Model: Register})
		if err != nil {
			t.Fatal(err)
		}
		for write := range findRolledBack(h, written.NewIndex(h, Register.rolesIn(h), written.Registers, s)).lost {
			found++
			if value, _ := h.Data.Unpack(h.Operations[write].Argument).AsInt(); !discarded[value] {
				t.Fatalf("seed %d: %d was kept: %s", seed, value, strings.Join(steps, "; "))
			}
		}
	}
	if found < scale.Floor(t, 100) {
		t.Errorf("only %d lost writes were found", found)
	}
}

// The oracle is a cluster that loses nothing. But a node that has restarted or been elected answers
// from an old part of its log for a moment, and a deposed leader from the part that it has.
func TestEarlyReadsOfANewLeaderLoseNothing(t *testing.T) {
	violated := 0
	for seed := range uint64(scale.Count(t, 300)) {
		rng := rand.New(rand.NewPCG(seed, 1))
		steps, log := []string{script.Untimed, "n0 leads"}, []int{} // the key of each write, whose value is its index
		var applied [3]int
		read := func(node int) {
			key, value := rng.IntN(3), "nil"
			for i, k := range log[:applied[node]] {
				if k == key {
					value = fmt.Sprint(i)
				}
			}
			steps = append(steps, fmt.Sprintf("n%d read k%d %s", node, key, value))
		}
		leader, old := 0, 0
		for range 150 {
			switch p := rng.IntN(20); {
			case p < 2:
				old, leader = leader, rng.IntN(3)
				steps = append(steps, "start-kill", "stop-kill")
				applied[leader] = rng.IntN(len(log)+1) * rng.IntN(2)
				for range rng.IntN(6) {
					read(leader)
				}
				if leader != old {
					steps = append(steps, fmt.Sprintf("n%d leads", leader)) // noticed late
				}
				read(leader)
				applied[leader] = len(log)
			case p < 10:
				log = append(log, rng.IntN(3))
				steps, applied[leader] = append(steps, fmt.Sprintf("n%d write k%d %d", leader, log[len(log)-1], len(log)-1)), len(log)
			case p < 12:
				read(old)
			default:
				read(leader)
			}
		}
		v, err := Check(script.History(t, steps...), Options{Model: Register})
		if err != nil {
			t.Fatal(err)
		}
		if v.Lost != nil {
			t.Fatalf("seed %d: %v: %s", seed, v.Lost, strings.Join(steps, "; "))
		}
		if v.Verdict == ClassDivergent {
			violated++
		}
	}
	if violated < scale.Floor(t, 100) {
		t.Errorf("only %d histories were searched for lost writes", violated)
	}
}
