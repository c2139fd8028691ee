package register

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

func options() Options {
	return Options{
		Options: workloads.Options{
			Keys: 2, Clients: 1, Paths: []string{"get", "watch"}, Rate: 100, Writes: 0.5,
			Seed: 3, Timeout: time.Second, Settle: 10 * time.Second,
		},
		Model: "versioned-register", Final: "get", Caches: []string{"watch"},
	}
}

// log keeps the lines of a history.
type log struct{ strings.Builder }

// whole runs all phases on f for a while and gives the events.
func whole(t *testing.T, f System, o Options, length time.Duration) []histories.Event {
	t.Helper()
	var out log
	rec := histories.NewRecorder(&out)
	w, err := New(f, rec, o)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Setup(t.Context()); err != nil {
		t.Fatal(err)
	}
	stop := make(chan struct{})
	time.AfterFunc(length, func() { close(stop) })
	w.Load(t.Context(), stop)
	if err := w.Settle(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.Final(t.Context(), true)
	if err := errors.Join(w.Close(), rec.Close()); err != nil {
		t.Fatal(err)
	}
	return events(t, out.String())
}

func events(t *testing.T, text string) []histories.Event {
	t.Helper()
	var list []histories.Event
	_, err := histories.ReadEvents(strings.NewReader(text), histories.ReadOptions{}, func(e *histories.Event) error {
		list = append(list, *e)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestARunStandsInItsHistoryFromCreationToFinalReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		list := whole(t, f, options(), 20*time.Second)

		// The creations come first, are client 0's, and make version 0.
		for i := range 4 {
			e := list[i]
			if e.Process.Client != 0 || e.F != "write" || e.Key != histories.String(workloads.KeyName(i/2)) || e.Value != histories.Int(int64(i/2)) {
				t.Errorf("event %d: %+v", i, e)
			}
			if v, known := e.Version.Get(); e.Type == histories.OK && (!known || v != 0) {
				t.Errorf("creation at version %v", e.Version)
			}
		}
		// No value is written twice, and each is larger than those before.
		last := int64(-1)
		kinds := map[string]int{}
		final := slices.IndexFunc(list, func(e histories.Event) bool { return e.F == "final-reads" })
		for i, e := range list {
			if e.Type != histories.Invoke {
				continue
			}
			kind := e.F
			value := e.Value
			if e.F == "cas" {
				_, value, _ = e.Value.AsPair()
			}
			if len(e.Extra) > 0 {
				kind += " " + e.Extra[0].Name
			}
			kinds[kind]++
			if e.F != "read" {
				n, ok := value.AsInt()
				if !ok || n <= last {
					t.Fatalf("event %d writes %v after %d", i, e.Value, last)
				}
				last = n
				if e.Path != "" {
					t.Errorf("a write along path %q", e.Path)
				}
			} else if i < final != (len(e.Extra) == 0) {
				t.Errorf("event %d: final is marked %v, the final reads begin at %d", i, e.Extra, final)
			}
		}
		// 2000 operations are due, half of them writes.
		for kind, want := range map[string][2]int{
			"read": {900, 1100}, "write": {520, 680}, "write expect": {150, 250}, "cas": {150, 250},
			// Two keys on three nodes, by get and from the caches.
			"read final": {12, 12},
		} {
			if n := kinds[kind]; n < want[0] || n > want[1] {
				t.Errorf("%d of %q, want %v", n, kind, want)
			}
		}
		if list[final].Process != histories.Nemesis || list[final].Extra[0].Value != histories.Bool(true) {
			t.Errorf("final-reads: %+v", list[final])
		}
		// On each node a writer, two readers and two clients for the end.
		want := []string{
			"n1 ", "n1 get", "n1 get", "n1 watch", "n1 watch",
			"n2 ", "n2 get", "n2 get", "n2 watch", "n2 watch",
			"n3 ", "n3 get", "n3 get", "n3 watch", "n3 watch",
		}
		if got := f.list(); !slices.Equal(got, want) {
			t.Errorf("opened %q", got)
		}
		if f.closed != len(want) {
			t.Errorf("closed %d of %d clients", f.closed, len(want))
		}
	})
}

func TestTheFinalReadsLeaveOutCachesThatWereNotAskedFor(t *testing.T) {
	o := options()
	o.Paths = []string{"sync"}
	w, err := New(newFake(), histories.NewRecorder(nil), o)
	if err != nil {
		t.Fatal(err)
	}
	if got := w.finalPaths(); !slices.Equal(got, []string{"get"}) {
		t.Errorf("got %q", got)
	}
}

func setup(t *testing.T, f *fake, o Options) (*Workload, error) {
	t.Helper()
	w, err := New(f, histories.NewRecorder(nil), o)
	if err != nil {
		t.Fatal(err)
	}
	return w, w.Setup(t.Context())
}

func TestARunDoesNotStartOnASystemThatDoesNotWork(t *testing.T) {
	tests := []struct {
		rule   string
		change func(*fake, *Options)
		want   string
	}{
		{"a register cannot be created", func(f *fake, _ *Options) { f.refuse = errors.New("connection closed") }, "creating register k0: connection closed"},
		{"a client cannot be opened", func(_ *fake, o *Options) { o.Paths = []string{"broken"} }, "client of n1: connection refused"},
		{"the nodes do not agree", func(f *fake, _ *Options) { f.behind["n2"] = 1 }, "get of k0 is at version 0 on n1, get at version -1 on n2"},
		{"a node does not answer", func(f *fake, _ *Options) { f.hung["n3"] = true }, "get of k0 on n3"},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, o := newFake(), options()
				test.change(f, &o)
				w, err := setup(t, f, o)
				if err == nil || !strings.Contains(err.Error(), test.want) {
					t.Errorf("got %v, want %q", err, test.want)
				}
				if err := w.Close(); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// electing is a system that fails every other step of the start-up in one way.
type electing struct {
	*fake
	fail  func(context.Context) systems.Outcome
	steps *atomic.Int64
}

func (e electing) Create(ctx context.Context, node, key string, v histories.Value) systems.Outcome {
	if e.steps.Add(1)%2 == 0 {
		return e.fail(ctx)
	}
	return e.fake.Create(ctx, node, key, v)
}

func (e electing) Open(ctx context.Context, node, path string) (systems.Client, error) {
	if e.steps.Add(1)%2 == 0 {
		return nil, errors.New("no leader")
	}
	return e.fake.Open(ctx, node, path)
}

func TestTheStartWaitsOutElectionsAndNothingElse(t *testing.T) {
	refuse := func(err error) func(context.Context) systems.Outcome {
		return func(context.Context) systems.Outcome { return systems.Outcome{Type: histories.Fail, Err: err} }
	}
	for _, test := range []struct {
		rule   string
		fail   func(context.Context) systems.Outcome
		starts bool
	}{
		{"no leader", refuse(errors.New("no leader")), true},
		{"no answer", func(ctx context.Context) systems.Outcome {
			<-ctx.Done()
			return systems.Outcome{Type: histories.Info, Err: ctx.Err()}
		}, true},
		{"no permission", refuse(&systems.DeniedError{Err: errors.New("no")}), false},
		{"a broken client", refuse(systems.Lasting(errors.New("no"))), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, err := New(electing{newFake(), test.fail, new(atomic.Int64)}, histories.NewRecorder(new(log)), options())
			if err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(w.Setup(t.Context()), w.Close()); (err == nil) != test.starts {
				t.Errorf("%s: %v", test.rule, err)
			}
		})
	}
}

func TestSettlingAsksUntilAllNodesAgree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		w, err := setup(t, f, options())
		if err != nil {
			t.Fatal(err)
		}
		f.behind["n2"], f.hung["n3"] = 5, true
		time.AfterFunc(3*time.Second, func() { f.mu.Lock(); f.hung["n3"] = false; f.mu.Unlock() })
		// At exactly 6 s, this timer and the next poll could fire in either order.
		time.AfterFunc(6*time.Second-time.Millisecond, func() { f.mu.Lock(); f.behind["n2"] = 0; f.mu.Unlock() })
		start := time.Now()
		if err := w.Settle(t.Context()); err != nil {
			t.Error(err)
		}
		if took := time.Since(start); took < 6*time.Second || took > 7*time.Second {
			t.Errorf("settled after %v, want 6 s and a little", took)
		}
	})
}

func TestSettlingGivesUpAndSaysWhatDiffers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		w, err := setup(t, f, options())
		if err != nil {
			t.Fatal(err)
		}
		f.behind["n2"] = 1
		start := time.Now()
		err = w.Settle(t.Context())
		if err == nil || !strings.Contains(err.Error(), "on n2") || !strings.Contains(err.Error(), "10s") {
			t.Errorf("got %v", err)
		}
		if took := time.Since(start); took != 10*time.Second {
			t.Errorf("gave up after %v", took)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		start = time.Now()
		if err := w.Settle(ctx); err == nil || time.Since(start) != 0 {
			t.Errorf("called off: %v after %v", err, time.Since(start))
		}
	})
}

func TestOptionsThatMakeNoSense(t *testing.T) {
	tests := []struct {
		rule   string
		change func(*Options)
		want   string
	}{
		{"there is a key", func(o *Options) { o.Keys = 0 }, "keys"},
		{"there is a client", func(o *Options) { o.Clients = -1 }, "clients"},
		{"there is a path", func(o *Options) { o.Paths = nil }, "read path"},
		{"the rate is positive", func(o *Options) { o.Rate = 0 }, "rate"},
		{"the rate is a number", func(o *Options) { o.Rate = math.NaN() }, "rate"},
		{"something is read", func(o *Options) { o.Writes = 1 }, "share of writes"},
		{"something is written", func(o *Options) { o.Writes = 0 }, "share of writes"},
		{"operations may take a while", func(o *Options) { o.Timeout = 0 }, "timeout"},
		{"settling may take a while", func(o *Options) { o.Settle = 0 }, "settle"},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			o := options()
			test.change(&o)
			if _, err := New(newFake(), histories.NewRecorder(nil), o); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestInTurnNoKeyIsWrittenTwiceBeforeAllAre(t *testing.T) {
	o := options()
	o.Keys, o.InTurn, o.turns = 30, true, new(atomic.Int64)
	for _, among := range []int{1, 3} { // writers share all keys, or each has its own
		o.turns.Store(0)
		rng, written := workloads.Rand(1, ""), map[string]int{}
		for writer := range 3 {
			next := o.nextWrite(writer%among, among)
			for range o.Keys / 3 {
				written[next(rng).Key]++
			}
		}
		if len(written) != o.Keys {
			t.Errorf("among %d: %d writes went to %d keys", among, o.Keys, len(written))
		}
	}
}
