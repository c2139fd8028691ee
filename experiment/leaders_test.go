package experiment

import (
	"context"
	"errors"
	"reflect"
	"testing"

	"github.com/stalemate-io/stalemate/histories"
)

// claims holds the epoch in which each node leads: 0 if it follows, -1 if it does not answer.
type claims map[string]int64

func (c claims) Claim(_ context.Context, node string) (int64, bool, error) {
	if c[node] < 0 {
		return 0, false, errors.New("no answer")
	}
	return c[node], c[node] > 0, nil
}

func TestTermsAreBoundedByTheAnswersAroundThem(t *testing.T) {
	var now int64
	var events []histories.Event
	l := &leaders{now: func() int64 { return now }, leading: map[string]bool{}, note: func(e histories.Event) {
		e.Time = now
		events = append(events, e)
	}}
	c := claims{}
	askA, askB := l.nodeAsker(c, "a"), l.nodeAsker(c, "b")
	for i, epochs := range [][2]int64{{1, 0}, {-1, 0}, {-1, -1}, {-1, 2}, {1, 2}, {0, 2}, {0, 2}} {
		now, c["a"], c["b"] = int64(i+1), epochs[0], epochs[1]
		_, _ = askA(t.Context()), askB(t.Context())
	}
	want := []histories.Term{
		{Node: "a", Epoch: histories.At(1), Began: histories.Moment{Latest: 1}, Resigned: &histories.Moment{Earliest: 5, Latest: 6}},
		{Node: "b", Epoch: histories.At(2), Began: histories.Moment{Earliest: 2, Latest: 4}},
	}
	if got := histories.Terms(events); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestALeaderIsReplacedByItsSuccessorsFirstWrite(t *testing.T) {
	s := &succession{asked: map[histories.Process]bool{}}
	op := func(kind histories.Type, f, node string) histories.Event {
		return histories.Event{Type: kind, F: f, Node: node}
	}
	for i, e := range []histories.Event{
		histories.Leads("a", histories.At(1), 0), op(histories.Invoke, "write", "b"),
		histories.Leads("b", histories.At(2), 0), op(histories.OK, "write", "b"), // it may have been committed by a
		op(histories.Invoke, "read", "b"), op(histories.OK, "read", "b"),
		op(histories.Invoke, "write", "a"), op(histories.OK, "write", "a"),
		op(histories.Invoke, "write", "b"), op(histories.Fail, "write", "b"), op(histories.Invoke, "write", "b"),
	} {
		if s.observe(e); s.replaced("a") {
			t.Fatalf("replaced by event %d", i)
		}
	}
	if s.observe(op(histories.OK, "write", "b")); !s.replaced("a") || s.replaced("b") {
		t.Error("want a replaced, and b not")
	}
}
