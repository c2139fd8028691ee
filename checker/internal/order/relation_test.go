package order

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// related finds the order of the only key by values.
func related(t *testing.T, operations string) *registerOrder {
	t.Helper()
	v := NewView(script.History(t, script.Untimed, operations), EveryPath)
	reg := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open).Registers[0].byRules()
	if reg.Undecided == "" && reg.relation == nil {
		t.Fatalf("%s: expected an order by values", operations)
	}
	return reg
}

func TestTheOrderByValues(t *testing.T) {
	const (
		none    = "the order of writes is not decided: there are no versions, "
		nothing = "nothing is known: "
	)
	for _, c := range []struct{ name, history, want string }{
		{"a write follows on what was acknowledged before it was invoked",
			"0s..1s write 1; 2s..3s write 2", "nil 1 2"},
		{"and on what was read before",
			"0s..5s write 1; 1s..2s 7: read 1; 3s..4s write 2", "nil 1 2"},
		{"of writes at once the one that was known sooner comes first",
			"0s..3s write 1; 1s..2s write 2", "nil 2 1, or another"},
		{"be it by a read",
			"0s..5s write 1; 1s..4s write 2; 2s..3s read 1", "nil 1 2, or another"},
		{"what an observer saw first comes first",
			"0s..7s write 1; 1s..6s write 2; 2s..3s 7: read 2; 4s..5s 7: read 1", "nil 2 1"},
		{"what it saw at once says nothing",
			"0s..7s write 1; 1s..6s write 2; 2s..4s read 2; 3s..5s read 1", "nil 2 1, or another"},
		{"a compare-and-set follows on what it expected, before what was known sooner",
			"0s..1s write 1; 2s..5s cas [1 2]; 3s..4s write 3", "nil 1 2 3, or another"},
		{"what one of unknown outcome expected was there if its own value was seen",
			"0s write 1 pending; 1s cas [1 2] pending; 2s..3s read 2", "nil 1 2"},
		{"and so on back",
			"0s write 1 pending; 1s cas [1 2] pending; 2s cas [2 3] pending; 3s..4s read 3", "nil 1 2 3"},
		{"what nobody saw and nobody acknowledged has no place",
			"0s write 1 pending; 1s..2s write 2", "nil 2"},
		{"two writes of a value that nobody saw have a place each",
			"0s..1s write 1; 2s..3s write 1; 4s..5s write 2", "nil 1 1 2"},

		{"a version tells which of them was read",
			"0s..9s write 1 version=1; 1s..10s write 2; 2s..11s write 1 version=3; 3s..4s 7: read 1 version=1; 5s..6s 7: read 2; 7s..8s 7: read 1 version=3", "nil 1 2 1"},
		{"unless one of them told none",
			"0s..1s write 1 version=1; 2s..3s write 2; 4s write 1 pending; 5s..6s read 1 version=1",
			nothing + "the order of writes is not decided: not every write has a version (the one of event 2 has none), and value 1 was written by event 0 and written again by event 4"},
		{"or two the same",
			"0s..1s write 1 version=1; 2s..3s write 2; 4s..5s write 1 version=1; 6s..7s read 1 version=1",
			nothing + "the order of writes is not decided: not every write has a version (the one of event 2 has none), and value 1 was written by event 0 and written again by event 4"},
		{"or the read was over before",
			"0s..1s read nil version=1; 2s..3s write nil version=1; 4s..5s write 2",
			"the order of writes is not decided: not every write has a version (the one of event 4 has none), and whether a second write of nil changed anything nothing shows"},
		{"versions leave room for some orders only",
			"0s..1s write 1 version=1; 2s..11s write 2; 3s..5s write 3; 4s..12s write 4 version=3; 6s..7s 7: read 2; 8s..9s 7: read 4; 10s..13s read 3", "nil 1 2 4 3, or another"},
		{"where one has room, a compare-and-set need not wait",
			"0s..1s write 1 version=1; 2s..7s cas [1 2]; 3s..4s write 3; 5s..6s write 4 version=4", "nil 1 2 3 4, or another"},
		{"a write of the value that stands may need no version",
			"0s..1s write 1 version=1; 2s..3s write 1; 4s..5s write 2 version=2",
			"the order of writes is not decided: not every write has a version (the one of event 2 has none), and whether a second write of 1 changed anything nothing shows"},

		{"which of two writes was read is not known",
			"0s..1s write 1; 2s..3s write 1; 4s..5s read 1",
			nothing + none + "and value 1 was written by event 0 and written again by event 2"},
		{"nor which a compare-and-set followed on",
			"0s..1s write 1; 2s..3s write 1; 4s..5s cas [1 2]",
			nothing + none + "and value 1 was written by event 0 and written again by event 2"},
		{"nor whether the initial value",
			"0s..1s write nil; 2s..3s read nil",
			nothing + none + "and a read of nil may be from before the first write or from after event 0"},
		{"versions do not help where an acknowledged write has none",
			"0s write 9 pending; 1s..2s write 1 version=1; 3s..4s write 2; 5s..6s write 2; 7s..8s read 2",
			nothing + "the order of writes is not decided: not every write has a version (the one of event 3 has none), and value 2 was written by event 3 and written again by event 5"},
		{"a compare-and-set that fits nowhere in the order that was found decides nothing",
			"0s..1s write 1; 2s..3s write 3; 4s..5s cas [1 2]",
			none + "and no order was found in which the compare-and-set of event 4 meets the value it expected"},

		{"a read of what nobody wrote is a phantom",
			"0s..1s read 7", "phantom [0]"},
		{"and what a compare-and-set expected that nobody wrote, each time",
			"0s..1s cas [7 1]; 2s..3s cas [7 2]", "phantom [0]: it expected a value that was never written, phantom [1]: it expected a value that was never written"},
		{"so is a read that was over before its value was written",
			"0s..1s read 1; 2s..3s write 1", "phantom [0 1]: the read was over before the write was invoked"},
		{"a compare-and-set that was is in conflict with the write",
			"0s..1s cas [1 2]; 2s..3s write 1", "conflict [0 1]: a compare-and-set succeeded on a value that was written only later"},
		{"two compare-and-sets that expect each other's value are in conflict",
			"0s..3s cas [2 1]; 1s..2s cas [1 2]", "conflict [0 1]: the writes cannot be put in one order"},
		{"as are two that succeeded on one value",
			"0s..1s write 1; 2s..3s cas [1 2]; 4s..5s cas [1 3]", "conflict [1 2]: two compare-and-sets succeeded on one value"},
		{"an observer that comes back to the initial value regresses",
			"0s..7s write 1; 1s..2s 7: read nil; 3s..4s 7: read 1; 5s..6s 7: read nil", "regress [0 2 3] of 7: the writes cannot be put in one order"},
		{"or to a value that was overwritten before",
			"0s..1s write 1; 2s..3s write 2; 4s..5s 7: read 2; 6s..7s 7: read 1", "regress [0 1 2 3] of 7: the writes cannot be put in one order"},
		{"of several cycles the shortest is the proof",
			"0s..21s write 1; 1s..20s write 2; 2s..19s write 3; 3s..4s 6: read 1; 5s..6s 6: read 2; 7s..8s 7: read 2; 9s..10s 7: read 3; 11s..12s 8: read 3; 13s..14s 8: read 1; 15s..16s 9: read 2; 17s..18s 9: read 1",
			"regress [3 4 9 10] of 9: the writes cannot be put in one order"},
	} {
		t.Run(c.name, func(t *testing.T) {
			reg := related(t, c.history)
			if got := said(t, c.history, reg); got != c.want {
				t.Errorf("%s:\n got %s\nwant %s", c.history, got, c.want)
			}
		})
	}
}

// said is what came of an order by values: its flaws, else why there is none,
// else the order.
func said(t *testing.T, history string, reg *registerOrder) string {
	t.Helper()
	h := script.History(t, script.Untimed, history)
	var words []string
	for _, f := range reg.Flaws {
		word := fmt.Sprintf("%s %v", f.Kind, f.Ops)
		if f.Observer != noObserver {
			word += fmt.Sprintf(" of %d", h.Operations[f.Ops[len(f.Ops)-1]].Process)
		}
		if f.Why != "" {
			word += ": " + f.Why
		}
		words = append(words, word)
	}
	switch {
	case len(words) > 0:
		return strings.Join(words, ", ")
	case reg.Undecided != "" && reg.relation == nil:
		return "nothing is known: " + reg.Undecided
	case reg.Undecided != "":
		return reg.Undecided
	}
	for _, s := range reg.states {
		words = append(words, h.Data.Unpack(s.Value).String())
	}
	if reg.chosen {
		words[len(words)-1] += ", or another"
	}
	return strings.Join(words, " ")
}

// What certainly comes before what is found over any number of steps.
func TestAChainOfReasonsIsFollowed(t *testing.T) {
	const writes = "0s..9s write 1; 1s..10s write 2; 2s..11s write 3; "
	reg := related(t, writes+"3s..4s 7: read 1; 5s..6s 7: read 2; 7s..8s 7: read 3")
	if reg.chosen || !reg.relation.certainlyBefore(0, 3) || !reg.relation.certainlyBefore(1, 3) {
		t.Errorf("the reads tell the whole order; said %+v", reg)
	}
	reg = related(t, writes+"3s..4s 7: read 1; 5s..6s 7: read 3; 7s..8s read 2")
	if !reg.chosen || !reg.relation.certainlyBefore(1, 2) || reg.relation.certainlyBefore(1, 3) || reg.relation.certainlyBefore(2, 3) {
		t.Errorf("nothing tells where between them the third value was written; said %+v", reg)
	}
}

// An observer's reads follow from one to the next: what is kept of them does not
// grow with the square of their number.
func TestReadsAreRelatedToTheNextAlone(t *testing.T) {
	const n = 50
	var ops []string
	for i := range n {
		ops = append(ops, fmt.Sprintf("%ds..%ds write %d; %ds..%ds 7: read %d", 4*i, 4*i+1, i, 4*i+2, 4*i+3, i))
	}
	reg := related(t, strings.Join(ops, "; "))
	between := 0
	for _, e := range reg.relation.edges {
		if e.ops[0] != noOp && e.ops[1] != noOp {
			between++
		}
	}
	if between != n-1 {
		t.Errorf("%d reads are related by %d edges; want one from each to the next", n, between)
	}
}
