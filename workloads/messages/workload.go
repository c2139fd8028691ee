package messages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// Options defines the size of the workload.
type Options struct {
	// Clients is the number of clients. They get Roles in turn, node by node; nil means
	// the roles of crew.
	Clients int
	Roles   []systems.Role
	// Rate is how many operations per second are due, over all clients.
	Rate float64
	Seed uint64
	// Timeout is how long a client waits for an outcome, Settle how long the logs may
	// take to work again once everything is healed, and also how long the last reader may
	// take to read them.
	Timeout, Settle time.Duration
}

// crew is the default mix of roles.
var crew = []systems.Role{systems.Sender, systems.Reader, systems.GroupMember, systems.Transactor, systems.Sender}

// Workload is one run on the logs of one system. Its methods are the phases of a run: Setup,
// Load, Settle, Final, Close.
type Workload struct {
	logs    systems.Logs
	options Options
	load    workloads.Load
	tally   workloads.Tally
	value   atomic.Int64 // of the last message
	agents  []workloads.Agent
	// closing sends every log its last message; ends are the values of the latest ones
	// that were acknowledged, by log.
	closing *client
	closer  *workloads.Sender
	ends    []int64
	known   []atomic.Int64 // see client
	// unfollow stops following the leaders.
	unfollow func()
}

// New returns a workload that records into rec.
func New(logs systems.Logs, rec *histories.Recorder, o Options) *Workload {
	w := &Workload{logs: logs, options: o, ends: make([]int64, logs.Count()), known: make([]atomic.Int64, logs.Count())}
	w.load = workloads.Load{
		Recorder: rec, Rate: o.Rate, Seed: o.Seed, Timeout: o.Timeout, Tally: &w.tally,
		Values: func(op systems.Op) histories.Value { return op.Value }, // which has them
	}
	return w
}

// Counts returns the progress of the run.
func (w *Workload) Counts() workloads.Counts { return w.tally.Counts() }

// Setup opens every client.
func (w *Workload) Setup(ctx context.Context) error {
	if err := w.connect(ctx); err != nil {
		return err
	}
	if err := w.Settle(ctx); err != nil {
		return fmt.Errorf("before any fault: %w", err)
	}
	return nil
}

func (w *Workload) connect(ctx context.Context) error {
	nodes, roles := w.logs.Nodes(), w.options.Roles
	if roles == nil {
		roles = crew
	}
	for i := range w.options.Clients {
		role := roles[i/len(nodes)%len(roles)]
		w.agents = append(w.agents, workloads.Agent{
			Name: fmt.Sprintf("%s %d", role, i), Node: nodes[i%len(nodes)], Path: string(role), Weight: 1,
		})
	}
	err := systems.Patiently(ctx, func() (err error) {
		w.closing, err = w.open(ctx, nodes[0], systems.Sender)
		return err
	})
	if err != nil {
		return err // a problem of all clients is reported once
	}
	w.closer = w.load.Sender(w.closing, "")
	err = workloads.Connect(ctx, func(ctx context.Context, node, role string) (systems.Client, error) {
		return w.open(ctx, node, systems.Role(role))
	}, w.agents)
	if err != nil {
		return err
	}
	for i := range w.agents {
		a := &w.agents[i]
		c := a.Client.(*client)
		a.Node = "" // only the client knows which node answers
		a.Sender = w.load.Sender(c, "")
		a.Next = func(rng *rand.Rand) systems.Op { return c.next(rng, w.number) }
	}
	return nil
}

// number returns the value of the next message.
func (w *Workload) number() int64 { return w.value.Add(1) }

// Load sends operations until stop is closed. When ctx is done it abandons those in
// progress.
func (w *Workload) Load(ctx context.Context, stop <-chan struct{}) {
	if w.unfollow == nil {
		w.unfollow = w.followLeaders()
	}
	w.load.Run(ctx, stop, w.agents)
}

// Settle sends every log a last message and has every reader read up to it. If the time
// is up, it returns which log did not accept its message, or which reader did not get it.
func (w *Workload) Settle(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, w.options.Settle)
	defer cancel()
	for log := range w.ends {
		for {
			err := w.sendLast(ctx, log)
			if err == nil {
				break
			}
			if !sleep.For(ctx, systems.PollFor) {
				return fmt.Errorf("log %d still took no message after %v: %w", log, w.options.Settle, err)
			}
		}
	}
	for _, a := range w.agents {
		if a.Client.(*client).role != systems.Reader {
			continue
		}
		if err := w.readUp(ctx, a.Sender, a.Client.(*client)); err != nil {
			return fmt.Errorf("%s through %s has not polled %w after %v", a.Name, a.Client.(*client).node, err, w.options.Settle)
		}
	}
	return nil
}

// mostLast is how many last messages are sent at a time.
const mostLast = 1000

// sendLast sends a log its last message. If the log has lost its end, it sends as many as
// were lost, so that the last reader reads past them.
func (w *Workload) sendLast(ctx context.Context, log int) error {
	for missing := int64(1); missing > 0; {
		send := make([]systems.Message, min(missing, mostLast))
		for i := range send {
			send[i] = systems.Message{Log: log, Value: w.number()}
		}
		if o := w.closer.Send(ctx, w.closing.operation(send), workloads.Final); o.Type != histories.OK {
			return cmp.Or(o.Err, errors.New("outcome unknown"))
		}
		w.ends[log] = send[len(send)-1].Value
		missing = 0
		if sent := w.closing.last.Sent; len(sent) > 0 {
			if offset, told := sent[len(sent)-1].Offset.Get(); told {
				missing = w.known[log].Load() - offset - 1
			}
		}
	}
	return nil
}

// patience is the longest that a reader waits for a last message before another one is
// sent.
const patience = 3 * time.Second

// readUp makes a reader read every log to its last message. If that does not arrive
// another one is sent, since a message may have been acknowledged but not stored.
func (w *Workload) readUp(ctx context.Context, sender *workloads.Sender, reader *client) error {
	left := map[int]bool{}
	for log := range w.ends {
		left[log] = true
	}
	for news := time.Now(); len(left) > 0; {
		if ctx.Err() != nil {
			err := fmt.Errorf("the last message of log %d", slices.Min(slices.Collect(maps.Keys(left))))
			if failed := reader.last.Err; failed != nil {
				err = fmt.Errorf("%w (%w)", err, failed)
			}
			return err
		}
		if !reader.told {
			if sender.Send(ctx, reader.first(), workloads.Final).Type != histories.OK {
				sleep.For(ctx, systems.PollFor)
			}
			continue
		}
		sender.Send(ctx, reader.operation(nil), workloads.Final)
		for _, m := range reader.last.Polled {
			news = time.Now()
			if m.Value == w.ends[m.Log] {
				delete(left, m.Log)
			}
		}
		if time.Since(news) < min(patience, w.options.Settle/5) {
			continue
		}
		for log := range left {
			_ = w.sendLast(ctx, log) // it is tried again
		}
		news = time.Now()
	}
	return nil
}

// Final makes a new reader at each node read every log from its first message to its last one.
// settled reports whether Settle succeeded.
func (w *Workload) Final(ctx context.Context, settled bool) {
	w.load.Recorder.Note(workloads.FinalReads(settled))
	nodes := w.logs.Nodes()
	if w.options.Roles == nil { // the crew is that of brokers, whose readers all go to a log's leader
		nodes = nodes[:1]
	}
	for _, node := range nodes {
		if err := w.readAllAt(ctx, node); err != nil && !settled {
			return // the history shows what was not read, and cannot pass
		}
	}
}

func (w *Workload) readAllAt(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, w.options.Settle)
	defer cancel()
	reader := &client{logs: w.logs, node: node, role: systems.Reader, known: w.known}
	w.agents = append(w.agents, workloads.Agent{Client: reader}) // to be closed
	return w.readUp(ctx, w.load.Sender(reader, ""), reader)
}

// Close closes every client.
func (w *Workload) Close() error {
	if w.unfollow != nil {
		w.unfollow()
	}
	var err error
	if w.closing != nil {
		err = w.closing.Close()
	}
	return errors.Join(err, workloads.Disconnect(w.agents))
}
