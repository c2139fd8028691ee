package listappend

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads"
)

// store is a primary that does one transaction at a time, and its standby. That shows the n-th
// transaction after delay(n), but no sooner than those before it that had to do with the same
// lists.
type store struct {
	delay func(n int) time.Duration

	mu      sync.Mutex
	lists   [2]map[string][]histories.Value // of primary and standby
	arrived map[string]time.Time            // when the standby shows what was appended to a list
	commits int
	opened  int
}

var nodes = []string{"primary", "standby"}

func (s *store) Nodes() []string { return nodes }

func (s *store) Open(_ context.Context, node, path string) (systems.Client, error) {
	if path == "broken" {
		return nil, syscall.ECONNREFUSED
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.opened++
	return &connection{s, slices.Index(nodes, node), path}, nil
}

type connection struct {
	*store
	node int
	path string
}

func (c *connection) Prepare(context.Context, *systems.Op) error { return nil }
func (c *connection) Identity() string                           { return "" }

func (c *connection) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.opened--
	return nil
}

func (c *connection) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	if time.Sleep(time.Millisecond); ctx.Err() != nil {
		return systems.Outcome{Type: histories.Fail, Err: ctx.Err()}
	}
	defer time.Sleep(time.Millisecond)
	c.mu.Lock()
	defer c.mu.Unlock()
	steps, ok := op.Value.AsTransaction()
	if !ok || op.F != "txn" || op.Path != c.path {
		return systems.Outcome{Type: histories.Fail, Err: errors.New("no transaction")}
	}
	changed := map[string]int{} // how long lists became
	for i, step := range steps {
		key := step.Key.String()
		if !step.Changes() {
			steps[i].Value = histories.List(c.lists[c.node][key]...)
			continue
		}
		if c.node != 0 {
			return systems.Outcome{Type: histories.Fail, Err: errors.New("read-only")}
		}
		c.lists[0][key] = append(c.lists[0][key], step.Value)
		changed[key] = len(c.lists[0][key])
	}
	if len(changed) > 0 {
		c.replicate(changed)
	}
	return systems.Outcome{Type: histories.OK, Value: histories.Transaction(steps...)}
}

// replicate sends the standby what a transaction changed. The lock is held.
func (s *store) replicate(changed map[string]int) {
	s.commits++
	at := time.Now().Add(s.delay(s.commits))
	for key := range changed {
		if before := s.arrived[key]; !at.After(before) {
			at = before.Add(1)
		}
	}
	arrive := func() {
		for key, n := range changed {
			s.lists[1][key] = s.lists[0][key][:n]
		}
	}
	for key := range changed {
		s.arrived[key] = at
	}
	if !at.After(time.Now()) {
		arrive()
		return
	}
	time.AfterFunc(time.Until(at), func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		arrive()
	})
}

func options() workloads.Options {
	return workloads.Options{
		Keys: 3, Clients: 2, Paths: []string{"select"}, Writers: []string{"primary"}, Rate: 400, Writes: 0.5,
		Seed: 1, Timeout: time.Second, Settle: 10 * time.Second,
	}
}

// run does all phases and gives the history.
func run(t *testing.T, s *store, o workloads.Options) *histories.History {
	t.Helper()
	s.lists, s.arrived = [2]map[string][]histories.Value{{}, {}}, map[string]time.Time{}
	rec := histories.NewRecorder(nil)
	w, err := New(s, rec, o)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Setup(t.Context()); err != nil {
		t.Fatal(err)
	}
	stop := make(chan struct{})
	time.AfterFunc(10*time.Second, func() { close(stop) })
	w.Load(t.Context(), stop)
	if err := w.Settle(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.Final(t.Context(), true)
	if err := w.Close(); err != nil || s.opened != 0 {
		t.Errorf("%v, %d clients left open", err, s.opened)
	}
	h, err := rec.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// What a primary and its standby show is told apart: the same order late, or two orders.
func TestAStandbyIsLateOrHasAnotherOrder(t *testing.T) {
	for _, test := range []struct {
		rule  string
		delay func(int) time.Duration
		class verdicts.Class
		kind  verdicts.Kind
	}{
		{"at once", func(int) time.Duration { return 0 }, verdicts.ClassLinearizable, ""},
		{"late", func(int) time.Duration { return 20 * time.Millisecond }, verdicts.ClassOrderedLag, "G-single-realtime"},
		{"in another order", func(n int) time.Duration { return time.Duration(n%7) * 5 * time.Millisecond }, verdicts.ClassDivergent, "long-fork"},
	} {
		t.Run(test.rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v, err := checker.Check(t.Context(), run(t, &store{delay: test.delay}, options()), checker.Options{})
				if err != nil {
					t.Fatal(err)
				}
				if v.Class != test.class || test.kind != "" && v.AnomalyCounts[test.kind] == 0 || len(v.Warnings()) > 0 {
					t.Errorf("%s, %s, %v, %q", v.Class, v.Reason, v.AnomalyCounts, v.Warnings())
				}
			})
		})
	}
}

func TestAShortTimeoutDoesNotFailTheFinalReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options()
		o.Timeout = time.Microsecond
		h := run(t, &store{delay: func(int) time.Duration { return 0 }}, o)
		if last := h.Operations[len(h.Operations)-1]; last.Outcome != histories.Happened {
			t.Errorf("the last read is %v", last.Outcome)
		}
	})
}

func TestTheTransactionsAreAsTheyAreSaidToBe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := run(t, &store{delay: func(int) time.Duration { return 0 }}, options())
		appended, last, writing := map[histories.Value]int{}, map[string]int{}, 0
		for i := range h.Operations {
			op := &h.Operations[i]
			steps, ok := h.Data.Unpack(op.Argument).AsTransaction()
			if !ok || len(steps) < 1 || len(steps) > 4 {
				t.Fatalf("operation %d: %v", i, h.Data.Unpack(op.Argument))
			}
			writes := false
			for _, s := range steps {
				if s.Changes() {
					writes = true
					appended[s.Key]++
					last[s.Value.String()]++
				}
			}
			if writes != (h.Paths[op.Path] == "") {
				t.Errorf("operation %d takes the path %q", i, h.Paths[op.Path])
			}
			if writes {
				writing++
			}
		}
		if n := len(h.Operations); n < 3000 || writing < n*4/10 || writing > n*6/10 {
			t.Errorf("%d of %d transactions write", writing, n)
		}
		for key, n := range appended {
			if n > fullList+8*mostSteps { // as many may be on their way
				t.Errorf("%v got %d elements", key, n)
			}
		}
		for element, n := range last {
			if n != 1 {
				t.Errorf("%s was appended %d times", element, n)
			}
		}
		if len(appended) < 50 {
			t.Errorf("only %d lists were used", len(appended))
		}
	})
}

func TestARunDoesNotStartWithoutItsClients(t *testing.T) {
	o := options()
	o.Paths = []string{"broken"}
	w, err := New(&store{}, histories.NewRecorder(nil), o)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Setup(t.Context()); err == nil || !strings.Contains(err.Error(), "client of primary: connection refused") {
		t.Error(err)
	}
	if err := w.Close(); err != nil {
		t.Error(err)
	}
	o.Keys = 0
	if _, err := New(&store{}, histories.NewRecorder(nil), o); err == nil {
		t.Error("a workload without keys")
	}
}
