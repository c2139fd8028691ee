package runcheck

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestLeadersAreNamedLikeTheirContainers(t *testing.T) {
	h := script.History(t, "default key=t-0", "1: b0 write b1/0; 1: b0 write b2/1; 2: b1 read b2/1; 2: b1 read none/2; 2: b1 read b3/3")
	// The containers are counted from 0, and the brokers from 1.
	info := &runs.Info{Model: checker.Leadership.String(), Brokers: map[string]string{"b1": "b0", "b2": "b1"}}
	values := func(h *histories.History) (all []string) {
		for _, op := range h.Operations {
			value := op.Result
			if op.F == histories.Write {
				value = op.Argument
			}
			all = append(all, h.Data.Unpack(value).String())
		}
		return all
	}
	before := values(h)
	if got, want := values(WithNodeNames(info, h)), []string{"b0/0", "b1/1", "b1/1", "none/2", "b3/3"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if after := values(h); !slices.Equal(after, before) {
		t.Errorf("the history was changed to %q", after)
	}
}

func TestOnlyABrokerThatIsAloneCannotHaveAStaleLeader(t *testing.T) {
	for _, test := range []struct {
		controllers, brokers []string
		isAlone              bool
	}{
		{[]string{"k1"}, []string{"k1"}, true},
		{[]string{"k1"}, []string{"k1", "k2"}, false},
		{[]string{"c1", "c2", "c3"}, []string{"k1"}, false},
	} {
		h := &histories.History{Faults: []histories.Event{
			histories.Group{Role: "controller", Nodes: test.controllers}.Event(),
			histories.Group{Role: "broker", Nodes: test.brokers}.Event(),
			histories.Group{Role: "store", Nodes: []string{"zookeeper"}}.Event(),
		}}
		if got := singleBrokerWarnings(h); (got != nil) != test.isAlone {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}
