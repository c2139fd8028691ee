package linear

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// timedProgram is the program of a story.
func timedProgram(t *testing.T, m *model.Model, operations string) *model.Program {
	t.Helper()
	h := script.History(t, script.Untimed, operations)
	ops := make([]int32, len(h.Operations))
	for i := range ops {
		ops[i] = int32(i)
	}
	p, err := model.Compile(h, ops, &model.Spec{Model: m, NilReads: model.NilAbsent}, 0)
	if err != nil {
		t.Fatal(err)
	}
	return &p
}

// atOnce returns a script in which all operations are pending before the first completes. Operations
// marked pending never complete, and the others complete in order.
func atOnce(operations ...string) string {
	return "default every=0s; " + strings.Join(operations, "; ")
}

// each is one operation for each number from 1.
func each(n int, operation func(i int) string) []string {
	var all []string
	for i := range n {
		all = append(all, operation(i+1))
	}
	return all
}

// What the reductions are for: these need a configuration for each subset of
// what is pending, or for each order of it, where one of them is missing.
func TestTheWindowedSearchStaysSmall(t *testing.T) {
	add := func(i int) string { return fmt.Sprintf("add %d", i) }
	write := func(i int) string { return fmt.Sprintf("write %d", i) }
	lost := func(op func(int) string) func(int) string {
		return func(i int) string { return op(i) + " pending" }
	}
	useless := func(i int) string { return fmt.Sprintf("cas [%d %d] pending", 1000+i, i) }
	expects := func(i int) string { return fmt.Sprintf("cas [%d nil]", i) }
	for _, c := range []struct {
		name    string
		model   *model.Model
		history string
		want    Answer
	}{
		{"updates that commute take effect at their own completions while nobody reads", model.Counter,
			atOnce(each(20, add)...), Holds},
		{"and those of unknown outcome not at all", model.Counter,
			atOnce(append(each(20, lost(add)), "add 100")...), Holds},
		{"what came about in several ways is looked at once", model.Counter,
			atOnce(append([]string{"read 79"}, each(12, add)...)...), Violated},
		{"writes that nothing can see are not tried", model.Register,
			atOnce(append([]string{"read 1"}, each(18, write)...)...), Holds},
		{"nor where only another write could follow", model.Register,
			atOnce(append([]string{"read 1", "write 1 pending"}, each(18, write)...)...), Holds},
		{"compare-and-sets of unknown outcome that do not fit are not used up", model.CASRegister,
			atOnce(append(append([]string{"write 5000"}, each(70, useless)...), each(20, lost(expects))...)...), Holds},
		{"a write may be hidden under one of unknown outcome", model.Register,
			"0s..4s write 2; 1s write 1 pending; 2s..3s read 1; 5s..6s read 1", Holds},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := windowedKey(context.Background(), timedProgram(t, c.model, c.history), &searchBudget{memory: 2 << 20})
			if got.answer != c.want {
				t.Errorf("%v (%s); want %v", got.answer, got.reason, c.want)
			}
		})
	}
}

func TestTheWindowedSearchStopsWhenTold(t *testing.T) {
	cancelled, cancel := context.WithCancel(context.Background())
	cancel()
	for _, c := range []struct {
		name, history, reason string
		context               context.Context
		budget                searchBudget
	}{
		{"at the first completion, though it takes no search", "0s..1s read nil", "the search was cancelled, at operation 1 of 1", cancelled, searchBudget{memory: DefaultMemory}},
		{"before the first step", "0s..1s write 1", "the search needs more than its 0 MB of memory, at operation 1 of 1", context.Background(), searchBudget{memory: 1}},
		{"after its steps", atOnce(each(2*pointEvery, func(i int) string { return fmt.Sprint("write ", i) })...),
			"the search gave up after 0 million steps, at operation 17 of 32", context.Background(), searchBudget{memory: DefaultMemory, steps: 10}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := windowedKey(c.context, timedProgram(t, model.Register, c.history), &c.budget)
			if got.answer != Undecided || got.reason != c.reason {
				t.Errorf("%v (%s); want undecided (%s)", got.answer, got.reason, c.reason)
			}
		})
	}
}

// A single completion can take more than all the steps there are.
func TestTheWindowedSearchStopsBetweenCompletions(t *testing.T) {
	p := timedProgram(t, model.Counter, atOnce(append([]string{"read 1000"}, each(24, func(i int) string { return fmt.Sprint("add ", i) })...)...))
	got := newWindow(p, &searchBudget{memory: DefaultMemory, steps: 100_000}, allReductions, everything).walkHistory(context.Background())
	if got.answer != Undecided || got.reason != "the search gave up after 0 million steps, at operation 1 of 25" {
		t.Errorf("%v (%s)", got.answer, got.reason)
	}
}

func TestOpenUpdatesThatNobodyCouldSeeAreForgotten(t *testing.T) {
	for _, c := range []struct {
		name, update, others string
		want                 bool
	}{
		{"a write that nobody read", "0s write 1 pending", "1s..2s read 2", false},
		{"one that was read", "0s write 1 pending", "1s..2s read 1", true},
		{"one that a compare-and-set expected", "0s write 1 pending", "1s cas [1 2] pending", true},
		{"a compare-and-set whose result nobody saw", "0s cas [1 2] pending", "1s..2s read 1", false},
		{"one whose result was read", "0s cas [1 2] pending", "1s..2s read 2", true},
		{"one that changes nothing", "0s cas [1 1] pending", "1s..2s read 1", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := timedProgram(t, model.CASRegister, c.update+"; "+c.others)
			if got := p.Observable()(&p.Calls[0]); got != c.want {
				t.Errorf("it can matter: %v; want %v", got, c.want)
			}
		})
	}
}

// Of any set of configurations, exactly the configurations that no other one dominates are left, by the
// definition in windowed.go.
func TestTheDominatedAreDropped(t *testing.T) {
	const (
		read1, read2, blind1, blind2, fixed1, fixed2 = 1, 2, 4, 8, 16, 32
		reads, blind                                 = read1 | read2, blind1 | blind2
	)
	w := searchWindow{use: reductions{dominated: true}, searchPosition: searchPosition{pending: reads | blind | fixed1 | fixed2, reads: reads, blind: blind}}
	w.open.lists.init()
	one, other := w.open.lists.withOneMoreCall(0, 0), w.open.lists.withOneMoreCall(0, 1)
	used := [][2]int{{0, 0}, {1, 0}, {0, 1}, {1, 1}}
	both := w.open.lists.withOneMoreCall(other, 0)
	if one != 1 || other != 2 || both != 3 || w.open.lists.withOneMoreCall(one, 1) != both {
		t.Fatalf("lists are numbered %d, %d, %d", one, other, both)
	}
	dominates := func(a, b configuration) bool {
		ua, ub := used[a.open], used[b.open]
		ok := a != b && a.state == b.state && ua[0] <= ub[0] && ua[1] <= ub[1]
		for bit := uint64(1); bit <= fixed2; bit <<= 1 {
			switch alike := a.done&bit == b.done&bit; {
			case bit&reads != 0:
				ok = ok && (alike || a.done&bit != 0)
			case bit&blind != 0:
				ok = ok && (a.free&bit != 0 || (alike && b.free&bit == 0))
			default:
				ok = ok && alike
			}
		}
		return ok
	}
	r := rand.New(rand.NewPCG(1, 1))
	for range scale.Count(t, 3000) {
		all := make([]configuration, r.IntN(9))
		for i := range all {
			c := &all[i]
			c.state, c.open = uint64(r.IntN(2)), uint32(r.IntN(len(used)))
			// Few differ in each respect, so that many are comparable.
			c.done = r.Uint64() & r.Uint64() & w.pending
			c.free = r.Uint64() & blind &^ c.done
		}
		want := map[configuration]bool{}
		for _, c := range all {
			if !slices.ContainsFunc(all, func(a configuration) bool { return dominates(a, c) }) {
				want[c] = true
			}
		}
		given := slices.Clone(all)
		kept := w.dropDominated(all)
		for _, c := range kept {
			if !want[c] {
				t.Fatalf("of %+v:\nkept %+v, among them the dominated %+v", given, kept, c)
			}
		}
		if len(kept) != len(want) {
			t.Fatalf("of %+v:\nkept %+v; want the %d that none dominates, once each", given, kept, len(want))
		}
	}
	w.use.dominated = false
	some := []configuration{{state: 1}, {state: 1, free: blind}, {state: 1}}
	if kept := w.dropDominated(slices.Clone(some)); len(kept) != 2 {
		t.Errorf("the plain search kept %+v of %+v; want each once", kept, some)
	}
}
