package workloads

import (
	"cmp"
	"context"
	"errors"
	"hash/fnv"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Load sends the agents' operations and records the outcomes.
type Load struct {
	Recorder *histories.Recorder
	// Rate is how many operations per second are due, over all agents.
	Rate float64
	Seed uint64
	// Timeout is how long to wait for the outcome of an operation.
	Timeout time.Duration
	// Values returns what an operation writes, or the steps of a transaction. It is
	// called from many goroutines and must never return a value twice.
	Values func(systems.Op) histories.Value
	Tally  *Tally
	// Answered records the Value of every outcome, also for operations that write.
	Answered bool
	// Forwards is that of systems.DataAbilities. It may be nil.
	Forwards func(path string) bool
	// Eager makes each agent send one operation at the start. At a low rate, some agents might
	// otherwise wait for longer than a short run lasts.
	Eager bool
	// Admit, if not nil, is asked before each operation. One that it refuses is neither sent nor recorded. For the
	// others, done is called when they have ended.
	Admit func(node string, op systems.Op) (done func(), ok bool)
}

var errNotAdmitted = errors.New("the operation was held back")

// Run sends operations until stop is closed, waits for those in progress, and returns. If
// ctx is done before that, those in progress are abandoned, and their outcome is unknown.
func (l *Load) Run(ctx context.Context, stop <-chan struct{}, agents []Agent) {
	var weights float64
	for _, a := range agents {
		weights += a.Weight
	}
	l.Tally.isRunning.Store(true)
	defer l.Tally.isRunning.Store(false)
	start := time.Now()
	var wait sync.WaitGroup
	for _, a := range agents {
		rate := l.Rate * a.Weight / weights
		due := &stream{rng: Rand(l.Seed, "arrivals "+a.Name), gap: time.Duration(float64(time.Second) / rate)}
		wait.Go(func() { l.drive(ctx, stop, start, a, due) })
	}
	wait.Wait()
}

// Patience returns how long to wait for an operation. That is Timeout, but at least a second before and after
// Run: a Timeout that makes clients give up during faults must fail neither the first reads nor the last.
func (l *Load) Patience() time.Duration {
	if !l.Tally.isRunning.Load() {
		return max(l.Timeout, time.Second)
	}
	return l.Timeout
}

// drive sends one agent's operations.
func (l *Load) drive(ctx context.Context, stop <-chan struct{}, start time.Time, a Agent, due *stream) {
	var (
		rng    = Rand(l.Seed, "operations "+a.Name)
		sender = a.Sender
		timer  = time.NewTimer(0)
		wary   time.Duration
	)
	defer timer.Stop()
	if sender == nil {
		sender = l.Sender(a.Client, a.Node)
	}
	if l.Eager {
		sender.Send(ctx, a.Next(rng))
	}
	for {
		at, op := start.Add(due.next()), a.Next(rng)
		pause := time.Until(at)
		if pause < 0 {
			l.Tally.shed.Add(1)
			pause = 0
			select {
			case <-stop:
				return
			case <-ctx.Done():
				return
			default:
				continue
			}
		}
		timer.Reset(pause)
		select {
		case <-stop:
			return
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		sent := time.Now()
		if o := sender.Send(ctx, op); o.Type != histories.Info || time.Since(sent) >= l.Timeout {
			wary = 0
			continue
		}
		wary = min(max(2*wary, leastWary), mostWary)
		timer.Reset(wary - time.Since(sent))
		select {
		case <-stop:
		case <-ctx.Done():
		case <-timer.C:
		}
	}
}

// A server without a leader may answer every write at once with an error that leaves its outcome
// open, and each such write makes the check slower. So a client leaves leastWary from such a write
// to its next one, and twice as much each time, up to mostWary.
const (
	leastWary = 40 * time.Millisecond
	mostWary  = 500 * time.Millisecond
)

// Sender sends operations through one client, one at a time, and records them.
func (l *Load) Sender(client systems.Client, node string) *Sender {
	return &Sender{load: l, client: client, node: node}
}

// Sender records what one client of a system sends and sees. If the system treats the
// client as a new one, so does the history.
type Sender struct {
	load     *Load
	client   systems.Client
	node     string
	identity string
	recorded *histories.Client
}

// Send executes op and records it. Marks are added to both of its events. An op that
// could not be prepared was never sent, and is not recorded.
func (s *Sender) Send(ctx context.Context, op systems.Op, marks ...histories.Field) systems.Outcome {
	ctx, cancel := context.WithTimeout(ctx, s.load.Patience())
	defer cancel()
	if op.Conditional {
		if err := s.client.Prepare(ctx, &op); err != nil {
			s.load.Tally.unsent.Add(1)
			return systems.Outcome{Type: histories.Fail, Err: err}
		}
	}
	if s.load.Admit != nil {
		done, ok := s.load.Admit(s.node, op)
		if !ok {
			return systems.Outcome{Type: histories.Fail, Err: errNotAdmitted}
		}
		defer done()
	}
	function := functions.Named(op.F)
	reads := function.Reads() && !function.HasSteps() // steps are always a part of the request
	if !reads {
		op.Value = s.load.Values(op)
	}
	if id := s.client.Identity(); s.recorded == nil || id != s.identity {
		s.recorded, s.identity = s.load.Recorder.Client(), id
	}
	event := invocation(op, s.node)
	if reads && s.load.Forwards != nil && s.load.Forwards(op.Path) {
		event.Node = ""
	}
	event.Extra = append(event.Extra, marks...)
	acked := s.load.Tally.acked(op.Key)
	pending := s.recorded.Invoke(event)
	outcome := s.client.Invoke(ctx, op)
	done := histories.Event{Type: outcome.Type, Node: outcome.Node, Extra: append(event.Extra, outcome.Extra...)}
	// Only lists of steps have no key; the answer repeats them with what they read.
	if reads || op.Key == "" || s.load.Answered {
		done.Value = outcome.Value
	}
	if outcome.Type == histories.OK {
		done.Version = outcome.Version
	} else {
		done.Node = cmp.Or(done.Node, s.node)
	}
	if outcome.Err != nil {
		done.Error = secrets.Hide(outcome.Err.Error())
	}
	pending.Complete(done)
	s.load.Tally.count(op, outcome, acked)
	return outcome
}

// invocation returns the event that records op before its outcome is known.
func invocation(op systems.Op, node string) histories.Event {
	e := histories.Event{
		F:     op.F,
		Value: op.Value,
		Node:  node,
		Path:  op.Path,
	}
	if op.Key != "" {
		e.Key = histories.String(op.Key)
	}
	switch {
	case op.F == "cas":
		e.Value = histories.List(op.Expected, op.Value)
	case op.Conditional:
		e.Extra = append(e.Extra, histories.Field{Name: "expect", Value: histories.Int(op.ExpectedVersion)})
	}
	return e
}

// Rand returns the random number generator for one purpose in a run. Different names give
// independent streams, so that adding a client changes nothing for the others.
func Rand(seed uint64, name string) *rand.Rand {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name))
	return rand.New(rand.NewPCG(seed, h.Sum64()))
}

// stream determines when the operations of one client are due: a Poisson process.
type stream struct {
	rng *rand.Rand
	gap time.Duration // mean distance
	at  time.Duration // when the last one was due, since the start
}

// next returns the time since the start at which the next operation is due.
func (s *stream) next() time.Duration {
	s.at += time.Duration(s.rng.ExpFloat64() * float64(s.gap))
	return s.at
}
