package failover

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

const (
	ms      = time.Millisecond
	latency = 200 * time.Microsecond
	spares  = 3
	// The leader a is hit at faultAt. It has acknowledged k0, k1 and k2 in turn, and lastKey last.
	faultAt = time.Second
	lastKey = "last"
)

var nodes = []string{"a", "b", "c"}

// story is one failover from a to b.
type story struct {
	election time.Duration // how long it takes
	noticed  time.Duration // how long after that the event says so
	lasts    time.Duration // the fault
	timeout  time.Duration
	paused   bool // a answers nothing during the fault; otherwise it answers reads
	forwards bool // followers pass operations on, and never answer operations that find no leader
	probes   bool
	broken   bool // b answers every write with an unknown outcome
}

// sent is an operation as the cluster saw it.
type sent struct {
	node, key string
	write     bool
	from, to  time.Duration
	outcome   histories.Type
}

// play returns what the spare clients sent. Ordinary clients write before the fault, and are never
// heard of again.
func (s story) play(t *testing.T) (all []sent) {
	synctest.Test(t, func(t *testing.T) {
		start, w, rec := time.Now(), NewWatch(s.timeout), histories.NewRecorder(nil)
		rec.Observe(w.Observe)
		until := func(at time.Duration) { time.Sleep(at - time.Since(start)) }
		var mu sync.Mutex
		var clients []Client
		for _, node := range nodes {
			for _, path := range slices.Repeat([]string{"", "get"}, spares) {
				c := rec.Client()
				clients = append(clients, Client{Node: node, Path: path, Do: func(ctx context.Context, key string) histories.Type {
					op, f := sent{node: node, key: key, write: path == "", from: time.Since(start)}, "read"
					if op.write {
						op.key, f = "new", "write"
					}
					pending := c.Invoke(histories.Event{F: f, Key: histories.String(op.key), Node: node})
					op.outcome = s.answer(ctx, op, s.timeout)
					op.to = time.Since(start)
					pending.Complete(histories.Event{Type: op.outcome})
					mu.Lock()
					defer mu.Unlock()
					all = append(all, op)
					return op.outcome
				}})
			}
		}
		var probe Probe
		if s.probes {
			probe = func(ctx context.Context, node string) bool {
				return s.answer(ctx, sent{node: node, write: true, from: time.Since(start)}, 100*ms) == histories.OK
			}
		}
		ctx, cancel := context.WithCancel(t.Context())
		var wait sync.WaitGroup
		wait.Go(func() { w.Follow(ctx) })
		wait.Go(func() { w.Aim(ctx, nil, clients, probe) })
		wait.Go(func() {
			until(faultAt + s.election + s.noticed)
			rec.Note(histories.Leads("b", histories.At(2), 0))
		})
		rec.Note(histories.Leads("a", histories.At(1), 0))
		writer := rec.Client()
		for i := range 100 {
			key := fmt.Sprint("k", i%3)
			until(faultAt * time.Duration(i+1) / 100)
			if i == 99 {
				key = lastKey
			}
			writer.Invoke(histories.Event{F: "write", Key: histories.String(key), Node: "a"}).OK(histories.Event{})
		}
		fault := histories.Fault{Name: "fault-leader", Targets: []string{"a"}, What: "a is hit", Deposes: true}
		_ = fault.Begin(rec.Note, nil)
		until(faultAt + s.lasts)
		_ = fault.End(rec.Note, nil)
		time.Sleep(time.Second)
		cancel()
		wait.Wait()
	})
	return all
}

// answer waits as long as the cluster takes to answer an operation.
func (s story) answer(ctx context.Context, op sent, timeout time.Duration) histories.Type {
	during, elected := op.from >= faultAt && op.from < faultAt+s.lasts, op.from >= faultAt+s.election
	took, outcome := latency, histories.Fail
	switch {
	case op.node == "a" && during && (s.paused || op.write):
		took = faultAt + s.lasts - op.from + latency
	case op.node == "a" && (during || op.from < faultAt):
		outcome = histories.OK
	case s.forwards && !elected:
		took = timeout
	case elected && op.write && s.broken:
		outcome = histories.Info
	case elected && (s.forwards || op.node == "b"):
		outcome = histories.OK
	}
	if took >= timeout {
		took, outcome = timeout, histories.Fail
		if op.write {
			outcome = histories.Info
		}
	}
	select {
	case <-time.After(took):
	case <-ctx.Done():
	}
	return outcome
}

func where(all []sent, keep func(sent) bool) []sent {
	return slices.DeleteFunc(slices.Clone(all), func(op sent) bool { return !keep(op) })
}

func TestClientsAreThereAtEachMomentOfAFailover(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		s := story{
			election: 100*ms + time.Duration(rng.Int64N(int64(300*ms))), noticed: 20 * ms, timeout: []time.Duration{time.Second, time.Hour}[rng.IntN(2)],
			paused: rng.IntN(2) == 0, forwards: rng.IntN(2) == 0, probes: rng.IntN(2) == 0,
		}
		if s.probes {
			s.noticed = 250 * ms
		}
		s.lasts = s.election + 300*ms
		all, won, healed := s.play(t), faultAt+s.election, faultAt+s.lasts

		writes := where(all, func(op sent) bool { return op.write && op.outcome == histories.OK })
		if len(writes) == 0 || writes[0].to > won+50*ms {
			t.Fatalf("%+v: the successor accepts writes from %v, and got %+v", s, won, writes)
		}
		if n := len(where(writes, func(op sent) bool { return op.to < healed })); n < 5 {
			t.Errorf("%+v: the successor got only %d writes while the ordinary writers hung", s, n)
		}
		if unknown := where(all, func(op sent) bool { return op.outcome == histories.Info }); len(unknown) > 0 {
			t.Errorf("%+v: writes of unknown outcome: %+v", s, unknown)
		}

		old := where(all, func(op sent) bool { return op.node == "a" && op.from > faultAt && op.from < healed })
		if slices.ContainsFunc(old, func(op sent) bool { return op.key != "new" || op.write || op.from < writes[0].to }) {
			t.Errorf("%+v: the old leader got more than reads of what its successor wrote: %+v", s, old)
		}
		if waiting := where(old, func(op sent) bool { return op.to > healed }); s.paused && len(waiting) != spares {
			t.Errorf("%+v: %d reads waited for the old leader to wake, want %d", s, len(waiting), spares)
		}
		if soon := where(old, func(op sent) bool { return op.to < writes[0].to+20*ms }); !s.paused && len(soon) < 10 {
			t.Errorf("%+v: only %d reads in the 20 ms after the successor's write", s, len(soon))
		}

		// A node that refuses is asked all the time. One that does not answer is asked when it is noticed.
		window := 2 * ms
		if s.forwards {
			window = 50 * ms
		}
		if !slices.ContainsFunc(all, func(op sent) bool {
			return op.node != "a" && op.key == lastKey && op.outcome == histories.OK && op.from < won+window
		}) {
			t.Errorf("%+v: the new leader was not asked for the last write of the old one within %v", s, window)
		}
	}
}

func TestConnectionsToTheLeaderAreOpenedAndNothingElseIsSentBeforeAFault(t *testing.T) {
	all := story{election: 200 * ms, lasts: 400 * ms, timeout: time.Second}.play(t)
	early := where(all, func(op sent) bool { return op.from < faultAt })
	if len(early) != spares || slices.ContainsFunc(early, func(op sent) bool { return op.node != "a" || op.write }) {
		t.Errorf("got %+v, want one read by each reader of a", early)
	}
	if late := where(all, func(op sent) bool { return !op.write && op.from > faultAt+400*ms+2*oldLeaderProbePeriod }); len(late) > 0 {
		t.Errorf("reads go on after the failover: %+v", late)
	}
}

func TestALongFailoverFloodsNoServer(t *testing.T) {
	all := story{election: 30 * time.Second, lasts: time.Minute, timeout: 5 * time.Second, broken: true}.play(t)
	if n := len(where(all, func(op sent) bool { return !op.write && op.node == "c" })); n > 6000 {
		t.Errorf("%d reads at one follower in a minute", n)
	}
	if n := len(where(all, func(op sent) bool { return op.outcome == histories.Info })); n == 0 || n > 40*spares {
		t.Errorf("%d writes of unknown outcome in half a minute", n)
	}
}

func TestALeaderIsReplacedByItsSuccessorsFirstWrite(t *testing.T) {
	op := func(kind histories.Type, f, node string) histories.Event {
		return histories.Event{Type: kind, F: f, Node: node}
	}
	synctest.Test(t, func(t *testing.T) {
		w := NewWatch(time.Second)
		for i, e := range []histories.Event{
			histories.Leads("a", histories.At(1), 0), op(histories.Invoke, "write", "b"),
			histories.Leads("b", histories.At(2), 0), op(histories.OK, "write", "b"), // it may have been committed by a
			op(histories.Invoke, "read", "b"), op(histories.OK, "read", "b"),
			op(histories.Invoke, "write", "a"), op(histories.OK, "write", "a"),
			op(histories.Invoke, "write", "b"), op(histories.Fail, "write", "b"), op(histories.Invoke, "write", "b"),
		} {
			time.Sleep(ms)
			w.Observe(e)
			if w.Replaced("a") {
				t.Fatalf("replaced by event %d", i)
			}
		}
		w.Observe(op(histories.OK, "write", "b"))
		if !w.Replaced("a") || w.Replaced("b") {
			t.Error("want a replaced, and b not")
		}
	})
}
