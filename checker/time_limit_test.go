package checker

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAPathLeavesHalfOfTheTime(t *testing.T) {
	now := time.Date(3000, 1, 1, 0, 0, 0, 0, time.UTC)
	whole, cancel := context.WithDeadline(t.Context(), now.Add(time.Hour))
	defer cancel()
	share, cancel := withHalfOfTimeLeft(whole, now)
	defer cancel()
	if end, _ := share.Deadline(); end.Sub(now) != 30*time.Minute {
		t.Errorf("%v of an hour", end.Sub(now))
	}
}

// overPaths returns a history with a write and a read for each of some paths. One read is stale.
func overPaths(t *testing.T, paths, stale int) *histories.History {
	var b histories.Builder
	for n := range paths {
		seen := n
		if n == stale {
			seen--
		}
		for i, e := range []histories.Event{{F: "write", Value: histories.Int(int64(n))}, {F: "read", Value: histories.Int(int64(seen)), Path: fmt.Sprint("p", n)}} {
			e.Process.Client, e.Time = i, histories.UnknownTime
			for _, e.Type = range []histories.Type{histories.Invoke, histories.OK} {
				if err := b.Add(&e); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestPathsThatTimeDoesNotReachAreUndecided(t *testing.T) {
	h := overPaths(t, 3, 1)
	c, _ := prepare.NewInput(h, &prepare.Options{}, prepare.State{})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	all, err := judgeEachPath(ctx, c, recorded.ReadPaths(h), func(ctx context.Context, _ *prepare.Input, p int16, promise verdicts.Level) (*draft, error) {
		if h.Paths[p] == "p1" {
			defer cancel()
		}
		return judgePath(ctx, c, p, promise)
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := judgeEachPath(t.Context(), c, recorded.ReadPaths(h), func(context.Context, *prepare.Input, int16, verdicts.Level) (*draft, error) {
		return nil, ErrNothingChecked
	}); err == nil {
		t.Error("the error of a path is dropped")
	}
	if last := all["p2"]; all["p0"].Kept != Holds || worstOfPaths(c, all, &draft{}).Kept != Violated ||
		last.Kept != Undecided || last.Operations != 0 || last.Levels[OrderedLag] != Undecided || last.WhyUndecided()[0].Code != verdicts.CodeSearchLimit {
		t.Errorf("%+v, %+v and %+v; want one that holds, a violation, and one that was not examined", all["p0"], all["p1"], last)
	}
}

func TestVeryManyPathsAreCheckedAsOneHistory(t *testing.T) {
	for _, c := range []struct {
		paths, stale int
		want         Answer
		together     bool
	}{{1500, -1, Holds, true}, {1500, 700, Violated, true}, {70, 30, Violated, false}} {
		v, err := Check(t.Context(), overPaths(t, c.paths, c.stale), Options{})
		if err != nil {
			t.Fatal(err)
		}
		if v.Kept != c.want || v.Warns(verdicts.CodeManyPaths) != c.together || len(v.Paths)+len(v.ReadPaths) != c.paths || (c.stale > 0 && v.Episodes[0].Path != fmt.Sprint("p", c.stale)) {
			t.Errorf("%+v: %s with %d paths, episodes %+v, warnings %q", c, v.Kept, len(v.Paths), v.Episodes, v.Warnings())
		}
	}
	h := overPaths(t, 1500, -1)
	for _, name := range []string{"p9", verdicts.Together} {
		if c := (&prepare.Input{History: h, Model: &catalog.Descriptor{}, Options: (&Options{Promise: OrderedLag, Promises: map[string]Level{name: Linearizable}})}); readpath.AreCheckedOnlyTogether(c, recorded.ReadPaths(h)) {
			t.Errorf("the promise of %s is dropped", name)
		}
	}
}

func TestLongProofsAreToldInAFewLines(t *testing.T) {
	for _, c := range []struct{ model, history, want string }{
		{"register", modeltest.InTurn(20, "write 1; 7: read 1; write 2; 7: read 2", "7: read 1"), "client 7 went back: in every order, 40 reads in a row had brought it to the write of 2"},
		{"stack", modeltest.InTurn(30, "push 1; pop 1", "pop 1"), "1 came out too often: it had left 31 times, and can have entered only 30 times"},
		{"priority-queue", modeltest.InTurn(30, "enqueue 1; dequeue 1", "enqueue 1; enqueue 2; dequeue 2"), "1 was passed over: it had entered 31 times before, and can have left only 30 times"},
		{"stack", modeltest.InTurn(8, "push 1; push 2; pop 2; pop 1", "push 1; push 2; pop 1"), "every order is in the state [2 1] (top first); from there, no order of this operation"},
	} {
		m, _ := ParseModel(c.model)
		v, err := Check(t.Context(), script.History(t, script.Untimed, c.history), Options{Model: m})
		if err != nil {
			t.Fatal(err)
		}
		if a := v.Anomalies[0]; len(a.Witness) > 6 || !strings.Contains(a.Text, c.want) {
			t.Errorf("%s: %q with %d operations, want %q", c.model, a.Text, len(a.Witness), c.want)
		}
	}
}

func TestAFaultWithoutANameIsAFault(t *testing.T) {
	for want, f := range map[string]histories.Fault{"a fault": {Name: "fault"}, "a fault on n1": {Name: "fault", Targets: []string{"n1"}}, "the fault kill n1": {Name: "kill", Targets: []string{"n1"}}} {
		if got := (&recorded.Fault{FaultSpan: histories.FaultSpan{Fault: f, From: histories.UnknownTime}}).Phrase(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestOnlyAFewPathsOfANodeAreCompared(t *testing.T) {
	for paths, want := range map[int]bool{readpath.MaxPathsAlwaysSeparate: true, readpath.MaxPathsAlwaysSeparate + 1: false} {
		h := overPaths(t, paths, 9)
		h.Nodes = []string{"", "a"}
		for i := range h.Operations {
			h.Operations[i].Node, h.Operations[i].Version = 1, int64(len(h.Operations)-i)
		}
		if got := findings.ComparePathsOfNodes(h); len(got) > 0 != want {
			t.Errorf("%d pairs of %d paths", len(got), paths)
		}
	}
}
