package loss_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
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
		v, err := checker.Check(t.Context(), script.History(t, script.Untimed, start+test.steps), checker.Options{Model: checker.CASRegister})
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
		model checker.Model
		a, b  string // the final reads
		lost  int
	}{
		{checker.Set, "[1]", "[1]", 2}, {checker.Set, "[1,2]", "[1,3]", 0}, {checker.Set, "[1,2,3]", "[1,2,3]", 0},
		{checker.Counter, "1", "1", 2}, {checker.Counter, "3", "3", 1}, {checker.Counter, "6", "1", 0},
	} {
		h := script.History(t, script.Untimed, "a add x 1; a add x 2; a add x 3; final-reads",
			"a read x "+test.a, "b read x "+test.b)
		v, err := checker.Check(t.Context(), h, checker.Options{Model: test.model})
		if err != nil {
			t.Fatal(err)
		}
		if (v.Lost != nil) != (test.lost > 0) || (v.Lost != nil && *v.Lost != (verdicts.Lost{Writes: test.lost, Acknowledged: 3})) {
			t.Errorf("%+v: %v: %s", test, v.Lost, v.Reason)
		}
	}
}

func TestWhatIsNotKnownToBeRolledBack(t *testing.T) {
	const back = "a write 1 key=1; start-cut a; a write 2 key=1; a read 2 key=1; stop-cut a; a write 5 key=2; a read 5 key=2; "
	checktest.CheckScripts(t, []checktest.Case{
		{"write 1; write 2; final-reads; read 1", checker.Options{}, "violated, 1 writes lost"},
		{"write 1; write 2; final-reads settled=false; read 1", checker.Options{}, "violated, no writes lost"},
		{"read 1; write 1; final-reads; read 1", checker.Options{}, "violated, no writes lost"},
		{"add 0; add 1; final-reads; read 0", checker.Options{}, "violated, 1 writes lost"},
		{"add 1; final-reads settled=false; read 0", checker.Options{}, "violated, no writes lost"},
		{"add 1 key=1; add 1 key=2; final-reads; read [] key=1", checker.Options{}, "violated, 1 writes lost"},
		// The first read of 5 shows that the node was past 2, although the second is still under way.
		{back + "1: a read 5 key=2 lasts=15ms; a read 1 key=1", checker.Options{}, "violated, 1 writes lost"},
	})
}

func TestAValueThatWasReadTooEarlyIsNotLost(t *testing.T) {
	const steps = "b read x 1; a leads; a write x 1; a write x 2; b leads; b write y 5; b read y 5; b read x 1"
	v, err := checker.Check(t.Context(), script.History(t, script.Untimed, steps), checker.Options{})
	if err != nil || v.Lost == nil || *v.Lost != (verdicts.Lost{Writes: 1, Acknowledged: 3}) {
		t.Errorf("got %+v, %v, want only the write of 2 lost", v, err)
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
		v, err := checker.Check(t.Context(), script.History(t, steps...), checker.Options{Model: checker.Register})
		if err != nil {
			t.Fatal(err)
		}
		if v.Lost != nil {
			t.Fatalf("seed %d: %v: %s", seed, v.Lost, strings.Join(steps, "; "))
		}
		if v.Class == checker.ClassDivergent {
			violated++
		}
	}
	if violated < scale.Floor(t, 100) {
		t.Errorf("only %d histories were searched for lost writes", violated)
	}
}
