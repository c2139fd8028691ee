package order

import (
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// ordered says what the order of the only key came to: what gave it, what it
// left open, and its flaws with the operations that prove each.
func ordered(t *testing.T, history string) string {
	t.Helper()
	v := NewView(script.History(t, script.Untimed, history), EveryPath)
	reg := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open).Registers[0].byRules()
	said := "by version"
	if reg.relation != nil || reg.Undecided != "" {
		said = "by value"
	}
	for _, open := range []struct{ what, why string }{{"undecided", reg.Undecided}, {"doubt", reg.doubt}, {"a read without place", reg.unplaced}} {
		if open.why != "" {
			said += ", " + open.what
		}
	}
	for _, f := range reg.Flaws {
		said += fmt.Sprintf(", %s %v", f.Kind, f.Ops)
	}
	return said
}

func TestTheOrderOfAKey(t *testing.T) {
	for _, c := range []struct{ name, history, want string }{
		{"versions give the order where every acknowledged write told one",
			"write 1 version=1; write 2 version=2; read 1 version=1", "by version"},
		{"and where what told none failed",
			"write 1 version=1; write 2 fail; read 1 version=1", "by version"},
		{"values do where nothing told one",
			"write 1; read 1", "by value"},
		{"and where a write told none that nobody read",
			"write 1 version=1; write 2; read 1 version=1", "by value"},
		{"a write has the version that its value was read with",
			"write 1 version=1; write 2; read 2 version=2", "by version"},
		{"none where that told none either",
			"write 1 version=1; write 2; read 2", "by value"},
		{"each of several such writes needs its own reader",
			"write 1; write 2; read 1 version=1", "by value"},
		{"it may be another write's where the value was written again",
			"write 1 version=1; write 2; write 2 version=3; read 2 version=2", "by value, undecided"},
		{"even by one of unknown outcome",
			"write 1 version=1; write 2; write 2 info; read 2 version=2", "by value, undecided"},
		{"or the initial value's",
			"write 1 version=1; write nil; read nil version=2", "by value, undecided"},

		{"two writes with one version are in conflict",
			"write 1 version=1; write 2 version=1", "by version, conflict [0 1]"},
		{"so are a write and a read of another value",
			"write 1 version=1; read 2 version=1", "by version, conflict [0 1]"},
		{"and two reads, where nobody wrote what the first of them saw",
			"write 1 version=1; read 7 version=2; read 7; read 8 version=2", "by version, phantom [1], conflict [1 3]"},
		{"and two reads of the initial version",
			"read nil; read nil version=1; write 1 version=2; read 7 version=1", "by version, conflict [1 3]"},

		{"a write of unknown outcome is placed by who saw it",
			"write 1 version=1; write 5 info; write 3 version=3; read 5 version=2", "by version"},
		{"once: under a second version nobody wrote it",
			"write 1 version=1; write 5 info; read 5 version=2; read 5 version=3", "by version, conflict [1 2 3]"},
		{"nor has a write another version than it told",
			"write 1 version=1; write 5 version=2; read 5 version=3", "by version, conflict [1 2]"},
		{"nor the initial value one above another's",
			"write 1 version=1; read nil version=2", "by version, conflict [0 1]"},
		{"be that one of which nobody wrote anything",
			"read 7 version=1; read nil version=2", "by version, phantom [0], conflict [0 1]"},
		{"what nobody wrote is a phantom under each version",
			"write 1 version=1; write 5 info; read 5 version=2; read 7 version=3; read 7 version=4", "by version, phantom [3], phantom [4]"},
		{"of two writes of one value each may have made one version",
			"write 1 version=1; write 5 info; write 5 info; read 5 version=2; read 5 version=3", "by version"},
		{"which did is in doubt where a compare-and-set may have",
			"write 1 version=1; cas [1 5] info; write 5 info; read 5 version=2", "by version, doubt"},

		{"a compare-and-set follows on what it expected",
			"write 1 version=1; cas [1 2] version=2; read 2 version=2", "by version"},
		{"on another value it could not succeed",
			"write 1 version=1; write 3 version=2; cas [1 2] version=3", "by version, conflict [1 2]"},
		{"nor as the first on another than the initial value",
			"cas [1 2] version=1", "by version, conflict [0]"},
		{"a version left out may be that of a write of unknown outcome",
			"write 3 version=1; write 1 info; cas [1 2] version=3", "by version, doubt"},
		{"also before the first version",
			"write 1 info; cas [1 2] version=0", "by version, doubt"},
		{"between neighbours nothing can have happened",
			"write 3 version=1; write 1 info; cas [1 2] version=2", "by version, conflict [0 2]"},
		{"nor can what has its place elsewhere",
			"write 1 info; read 1 version=1; write 3 version=2; cas [1 2] version=4", "by version, conflict [0 2 3]"},
		{"though another may have written what it left",
			"write 3 version=1; write 2 info; cas [1 2] version=2", "by version, conflict [0 2]"},
		{"one that leaves what it expected may keep the version",
			"write 1 version=1; write 5 info; cas [5 5] version=2", "by version"},
		{"but somebody must have written that",
			"write 1 version=1; cas [5 5] version=2", "by version, conflict [0 1]"},
		{"one of unknown outcome is placed by who saw it",
			"write 1 version=1; cas [1 5] info; read 5 version=2", "by version"},
		{"a write that finds its value there is told the version of it",
			"0s..1s write 1 version=1; 2s..5s write 5 version=2; 3s..4s cas [1 5] version=2", "by version"},
		{"be it the initial value",
			"0s..1s read nil version=1; 2s..3s write nil version=1", "by version"},
		{"where nobody wrote what it followed on, that says enough",
			"write 1 version=1; read 7 version=2; cas [1 2] version=3", "by version, phantom [1]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := ordered(t, c.history); got != c.want {
				t.Errorf("the order is %s; want %s of %s", got, c.want, c.history)
			}
		})
	}
}

// Only where versions leave nothing open do they replace the search.
func TestVersionsAreExactWhereNothingIsOpen(t *testing.T) {
	states := func(versions ...int64) (all []State) {
		for _, v := range versions {
			all = append(all, State{Version: v})
		}
		return all
	}
	for _, c := range []struct {
		order           registerOrder
		rising, counted bool
	}{
		{registerOrder{states: states(histories.UnknownVersion, 5, 6)}, true, true},
		{registerOrder{states: states(4, 5, 6)}, true, true},
		{registerOrder{states: states(3, 5, 6)}, true, false},
		{registerOrder{states: states(4, 5, 7)}, true, false},
		{registerOrder{relation: &statePartialOrder{}}, false, false},
		{registerOrder{Undecided: "which"}, false, false},
		{registerOrder{unplaced: "which"}, false, false},
		{registerOrder{doubt: "which"}, false, false},
	} {
		if rising, counted := c.order.isExact(model.CASRegister), c.order.isExact(model.VersionedRegister); rising != c.rising || counted != c.counted {
			t.Errorf("%+v is exact: %v, where versions count changes %v; want %v and %v", c.order, rising, counted, c.rising, c.counted)
		}
	}
}
