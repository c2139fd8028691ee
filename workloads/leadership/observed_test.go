package leadership

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestWhatClientsAreToldIsCommittedFromThenOn(t *testing.T) {
	p, q := protocol.Partition{Topic: "t"}, protocol.Partition{Topic: "t", Index: 1}
	told := func(at time.Duration, kind histories.Type, f string, of protocol.Partition, value string) histories.Event {
		return histories.Event{Time: int64(at), Type: kind, F: f, Key: histories.String(of.String()), Value: histories.String(value)}
	}
	change := func(p protocol.Partition, leader, epoch int32, order int64, at, early time.Duration) protocol.Change {
		return protocol.Change{Partition: p, Leader: leader, Epoch: epoch, Order: order, At: at, Early: early}
	}
	ok := histories.OK
	tests := []struct {
		rule   string
		events []histories.Event
		want   []protocol.Change
	}{
		{"nobody was told anything", nil, nil},
		{
			"the first time counts",
			[]histories.Event{told(5, ok, "read", p, "b1/3"), told(9, ok, "read", p, "b1/3")},
			[]protocol.Change{change(p, 1, 3, 0, 5, 5)},
		},
		{
			"whoever knows an epoch knows that of all before it",
			[]histories.Event{told(5, ok, "read", p, "b1/3"), told(7, ok, "read", p, "b2/5"), told(9, ok, "read", p, "none/4")},
			[]protocol.Change{change(p, 1, 3, 0, 5, 5), change(p, protocol.NoLeader, 4, 1, 7, 7), change(p, 2, 5, 2, 7, 7)},
		},
		{
			"a change is younger than the request for the one before it, where somebody made that",
			[]histories.Event{
				told(3, histories.Invoke, "write", p, ""), told(5, ok, "write", p, "b1/3"),
				told(7, ok, "read", p, "b2/5"), told(8, ok, "read", p, "b3/5"), told(9, ok, "read", q, "b1/9"),
			},
			[]protocol.Change{change(p, 1, 3, 0, 5, 5), change(p, 2, 5, 1, 7, 4), change(p, 3, 5, 2, 8, 5), change(q, 1, 9, 3, 9, 9)},
		},
		{
			"and not than one of its own epoch",
			[]histories.Event{
				told(3, histories.Invoke, "write", p, ""), told(5, ok, "write", p, "b1/3"), told(7, ok, "read", p, "b2/3"),
			},
			[]protocol.Change{change(p, 1, 3, 0, 5, 5), change(p, 2, 3, 1, 7, 7)},
		},
		{
			"partitions are apart, and writes tell too",
			[]histories.Event{told(5, ok, "read", q, "b1/3"), told(7, ok, "write", p, "b2/5")},
			[]protocol.Change{change(p, 2, 5, 0, 7, 7), change(q, 1, 3, 1, 5, 5)},
		},
		{
			"two leaders in one epoch are both there",
			[]histories.Event{told(5, ok, "read", p, "b1/3"), told(7, ok, "read", p, "b2/3")},
			[]protocol.Change{change(p, 1, 3, 0, 5, 5), change(p, 2, 3, 1, 7, 7)},
		},
		{
			"an outcome that is unknown tells nothing, nor does a node that knows of no leader",
			[]histories.Event{told(5, histories.Info, "write", p, "b1/3"), told(7, ok, "read", p, "none/-1"), told(8, histories.Fail, "read", p, "b1/4")},
			nil,
		},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			if diff := cmp.Diff(test.want, Observed(test.events)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestLeaderAndEpochAreReadAsTheyAreWritten(t *testing.T) {
	for _, leader := range []int32{protocol.NoLeader, 1, 12} {
		if l, e, ok := ParseText(Text(leader, 7)); !ok || l != leader || e != 7 {
			t.Errorf("%s: %d, %d, %v", Text(leader, 7), l, e, ok)
		}
	}
	for _, text := range []string{"", "b1", "b/1", "x1/2", "b1/", "b1/x"} {
		if _, _, ok := ParseText(text); ok {
			t.Errorf("%q is taken for a leader", text)
		}
	}
}

// A request has made a leader, and its client does not know it yet. Until it does, another client
// may be told the old one over a path that promises the newest acknowledged change.
func TestARequestInProgressIsNotAcknowledgedYet(t *testing.T) {
	p := protocol.Partition{Topic: "t"}
	event := func(client int, at int64, kind histories.Type, f, path, value string) histories.Event {
		e := histories.Event{Process: histories.Process{Client: client}, Time: at, Type: kind, F: f, Path: path, Key: histories.String(p.String())}
		if kind == histories.OK {
			_, epoch, _ := ParseText(value)
			e.Value, e.Version = histories.String(value), histories.At(int64(epoch))
		}
		return e
	}
	request := Move(p, Elect, 2)
	request.Process.Client, request.Time, request.Type = 3, 3, histories.Invoke
	events := []histories.Event{
		event(1, 1, histories.Invoke, "read", "quorum", ""), event(1, 2, histories.OK, "read", "quorum", "b1/4"), request,
		event(2, 4, histories.Invoke, "read", "broker", ""), event(2, 5, histories.OK, "read", "broker", "b2/5"),
		event(1, 6, histories.Invoke, "read", "quorum", ""), event(1, 7, histories.OK, "read", "quorum", "b1/4"),
	}
	for _, answered := range []bool{false, true} {
		want := verdicts.Holds
		if answered {
			want = verdicts.Violated
			events = slices.Insert(events, 5, event(3, 5, histories.OK, "write", "", "b2/5"))
		}
		h, err := histories.FromEvents(SoFar(events))
		if err != nil {
			t.Fatal(err)
		}
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Leadership, Promise: verdicts.Linearizable})
		if err != nil {
			t.Fatal(err)
		}
		if got := v.Paths["quorum"].Kept; got != want {
			t.Errorf("answered: %v: %s, want %s: %v", answered, got, want, v.Anomalies)
		}
	}
}
