package checker

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/storytest"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

func TestWritesThatWereRolledBackAreCalledLost(t *testing.T) {
	const start = "leads a, write a x 1, read b x 1, start-cut, write a x 2, write a x 3, read a x 3, "
	for _, test := range []struct {
		rule, steps string
		lost        int
	}{
		{"all nodes end without them", "stop-cut, final-reads, read a x 1, read b x 1", 2},
		{"one node is stuck", "stop-cut, final-reads, read a x 3, read b x 1", 0},
		{"the node goes on without them", "stop-cut, write a y 5, read a y 5, read a x 1, read b x 1, write a x 4, read a x 4", 2},
		{"the node builds on the old value", "stop-cut, read a x 1, read b x 1, cas a x [1,4], read a x 4", 2},
		{"it had shown an older write before", "stop-cut, read a y null, write a y 5, read a y 5, read a x 1, read b x 1, write a x 4, read a x 4", 2},
		{"a write that survives has overwritten them", "write a x 4, read a x 4, read a x 1, read b x 1, read a x 4", 0},
		{"the node replays its log, and they are overwritten", "stop-cut, read a x 1, read b x 1, write a x 4, read a x 4", 0},
		{"the node restarts again", "stop-cut, write a y 5, read a y 5, start-kill, stop-kill, read a x 1, read b x 1, write a x 4", 0},
		{"the node replays its log", "stop-cut, read a x 1, read b x 1, read a x 3", 0},
		{"another node has one", "stop-cut, write a y 5, read a y 5, read a x 1, read b x 2", 1},
		{"the successor goes on without them", "leads b, write b y 5, read b y 5, read b x 1, read a x 3", 2},
		{"the successor may lag", "leads b, write b y 5, read b x 1", 0},
		{"the successor has had them", "read b x 3, leads b, write b y 5, read b y 5, read b x 1, write b x 4", 0},
		{"the successor restarts", "leads b, write b y 5, read b y 5, start-kill, stop-kill, read b x 1, write b x 4", 0},
		{"the successor gets them later", "leads b, write b y 5, read b y 5, read b x 1, read b x 3", 0},
		{"the old value was written again", "write a x 1, read b x 9, stop-cut, final-reads, read a x 1, read b x 1", 0},
	} {
		v, err := Check(storytest.FromSteps(t, strings.Split(start+test.steps, ", ")), Options{Model: CASRegister})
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
		h := storytest.FromSteps(t, []string{"add a x 1", "add a x 2", "add a x 3", "final-reads", "read a x " + test.a, "read b x " + test.b})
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
	const back = `write 1 key=1 node="a"; nemesis start-cut a; write 2 key=1 node="a"; read 2 key=1 node="a"; nemesis stop-cut a; write 5 key=2 node="a"; read 5 key=2 node="a"; `
	checkScripts(t, []scriptCase{
		{"write 1; write 2; final; read 1", Options{}, "violated, 1 writes lost"},
		{"write 1; write 2; unsettled; read 1", Options{}, "violated, no writes lost"},
		{"read 1; write 1; final; read 1", Options{}, "violated, no writes lost"},
		{"add 0; add 1; final; read 0", Options{}, "violated, 1 writes lost"},
		{"add 1; unsettled; read 0", Options{}, "violated, no writes lost"},
		{"add 1 key=1; add 1 key=2; final; read [] key=1", Options{}, "violated, 1 writes lost"},
		// The first read of 5 shows that the node was past 2, although the second is still under way.
		{back + `read 5 key=2 node="a" process=1 lasts=15; read 1 key=1 node="a"`, Options{}, "violated, 1 writes lost"},
	})
}

func TestAValueThatWasReadTooEarlyIsNotLost(t *testing.T) {
	const steps = "read b x 1, leads a, write a x 1, write a x 2, leads b, write b y 5, read b y 5, read b x 1"
	v, err := Check(storytest.FromSteps(t, strings.Split(steps, ", ")), Options{})
	if err != nil || v.Lost == nil || *v.Lost != (Lost{1, 3}) {
		t.Errorf("got %+v, %v, want only the write of 2 lost", v, err)
	}
}

func TestWhatUpsetsANodeBetweenTwoReads(t *testing.T) {
	const reads = "2 read a x; 3 read a x"
	steady := func(h *histories.History) bool {
		r := &rollbackFinder{h: h}
		r.findDisruptions()
		return r.keptStateBetween(0, &h.Operations[1])
	}
	for steps, want := range map[string]bool{
		"1 read a x; 2 start-kill b; 3 stop-kill b; 4 read a x": true,
		"1 read a x; 2 start-kill a; 3 stop-kill a; 4 read a x": false,
		"1 start-kill a; " + reads + "; 4 stop-kill a":          false, // it may have restarted at any time
		"1 start-pause a; " + reads + "; 4 stop-pause a":        true,
		reads + "; 3 start-pause a":                             true,
	} {
		if got := steady(storytest.FromTimedSteps(t, steps)); got != want {
			t.Errorf("%s: steady is %v", steps, got)
		}
	}
	// The leader was noticed after the fault, and may have changed before the second read.
	h := storytest.FromTimedSteps(t, reads+"; 4 start-pause a; 5 leads b")
	h.Faults[1].Extra = []histories.Field{{Name: "earliest", Value: histories.Int(2.5e9)}}
	if steady(h) {
		t.Error("a node is steady although the leader may have changed")
	}
}

// The oracle is a pair of nodes with asynchronous replication, which knows what it discards.
func TestOnlyWritesThatWereDiscardedAreCalledLost(t *testing.T) {
	found := 0
	for seed := range uint64(scale.Count(t, 300)) {
		rng := rand.New(rand.NewPCG(seed, 0))
		steps, discarded := []string{"leads n0", "write n0 k0 1", "write n0 k1 2"}, map[int64]bool{}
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
				steps = append(steps, "start-cut", fmt.Sprint("leads n", leader))
			case p == 1:
				replicate()
			case p < 8 && (node == leader || split):
				state[node][key], unsent, discarded[int64(value)] = value, append(unsent, value), node != leader
				steps = append(steps, fmt.Sprintf("write n%d k%d %d", node, key, value))
			default:
				steps = append(steps, fmt.Sprintf("read n%d k%d %d", node, key, state[node][key]))
			}
		}
		replicate()
		steps = append(steps, "final-reads", fmt.Sprint("read n0 k0 ", state[0][0]), fmt.Sprint("read n1 k0 ", state[1][0]))
		h := storytest.FromSteps(t, steps)
		_, s, err := newSpec(h, &Options{Model: Register})
		if err != nil {
			t.Fatal(err)
		}
		for write := range findRolledBack(h, &s).lost {
			found++
			if value, _ := h.Data.Unpack(h.Operations[write].Argument).AsInt(); !discarded[value] {
				t.Fatalf("seed %d: %d was kept: %s", seed, value, strings.Join(steps, ", "))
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
		steps, log := []string{"leads n0"}, []int{} // the key of each write, whose value is its index
		var applied [3]int
		read := func(node int) {
			key, value := rng.IntN(3), "null"
			for i, k := range log[:applied[node]] {
				if k == key {
					value = fmt.Sprint(i)
				}
			}
			steps = append(steps, fmt.Sprintf("read n%d k%d %s", node, key, value))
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
					steps = append(steps, fmt.Sprint("leads n", leader)) // noticed late
				}
				read(leader)
				applied[leader] = len(log)
			case p < 10:
				log = append(log, rng.IntN(3))
				steps, applied[leader] = append(steps, fmt.Sprintf("write n%d k%d %d", leader, log[len(log)-1], len(log)-1)), len(log)
			case p < 12:
				read(old)
			default:
				read(leader)
			}
		}
		v, err := Check(storytest.FromSteps(t, steps), Options{Model: Register})
		if err != nil {
			t.Fatal(err)
		}
		if v.Lost != nil {
			t.Fatalf("seed %d: %v: %s", seed, v.Lost, strings.Join(steps, ", "))
		}
		if v.Verdict == ClassDivergent {
			violated++
		}
	}
	if violated < scale.Floor(t, 100) {
		t.Errorf("only %d histories were searched for lost writes", violated)
	}
}
