package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/settle"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

func checkBrokers(s *Spec) error {
	if s.Clients < 1 {
		return fmt.Errorf("--clients %d: expected at least 1", s.Clients)
	}
	s.Read = cmp.Or(s.Read, "all")
	return checkPaths(s)
}

// checkMixed refuses to leave one of the two parts without its reads.
func checkMixed(s *Spec) error {
	err := checkBrokers(s)
	if err == nil && s.Promises == nil && (len(s.Paths) < 2 || !s.Reads(protocol.FetchPath)) {
		return fmt.Errorf("--read %s: the workload mixed needs %s and another path; use --workload leadership or data", s.Read, protocol.FetchPath)
	}
	return err
}

// brokerWorkload runs clients against brokers, and implements the workloads leadership, data and mixed.
type brokerWorkload struct {
	*Env
	options leadership.Options
	// loadTimeout takes the place of options.Timeout during the load. It may be shorter.
	loadTimeout time.Duration
	// working makes the clients that work until the load is over. last makes the clients that read
	// once more.
	working func(leadership.Options, func() leadership.Recording) ([]protocol.Client, error)
	last    func(leadership.Options, func() leadership.Recording) []protocol.Client

	// moved and produced are the partitions of its two parts, in this order: see divide.
	moved, produced []protocol.Partition
	topic           systems.Topic
	lastValue       *atomic.Int64 // that was produced
	unfollow        func()
	named           int   // how many names clients have taken
	difference      error // with which Settle last ended
	agreement       settle.Agreement
	lastLookAgreed  bool

	callers             []protocol.Caller // of the spare clients
	ok, failed, unknown atomic.Int64
	moves               harmlessMoves
}

func newBrokerWorkload(ctx context.Context, e *Env, moving bool) (*brokerWorkload, error) {
	if e.Cluster.Can.Topic == nil {
		return nil, errors.New("the system has no brokers")
	}
	// The start of the load replaces this moment. A run that is killed before then needs one too.
	e.keepsBeginning = true
	if err := folder.KeepBeginning(e.Run, clock.ThisMoment()); err != nil {
		return nil, err
	}
	name, err := e.recordKeysAsLeftover()
	if err != nil {
		return nil, err
	}
	partitions := e.Keys
	if e.Hosts != nil && moving { // so that a broker that is hit almost surely leads some
		partitions = max(partitions, 4*len(e.Cluster.Nodes()))
	}
	t, err := e.Cluster.Can.Topic(ctx, name, partitions, moving)
	if err != nil {
		err = errors.Join(err, e.removeRunData(systems.DataAbilities{}, false))
	}
	if err == nil && t.IsForRun {
		err = folder.UpdateInfo(e.Run, func(info *runs.Info) { info.Topic = t.Partitions[0].Topic })
	}
	if moving {
		t.Paths = slices.DeleteFunc(t.Paths, func(path protocol.ReadPath) bool { return !e.Reads(string(path)) })
	}
	if err == nil && moving && len(t.Paths) == 0 && e.Promises == nil && !e.Reads(string(protocol.ReadBroker)) { // clients would fall back on the path broker
		err = errors.Join(fmt.Errorf("--read %s: these brokers answer only on the path %s", e.Read, protocol.ReadBroker), e.removeTopic())
	}
	produced := new(atomic.Int64)
	return &brokerWorkload{Env: e, topic: t, lastValue: produced, loadTimeout: e.readTimeout(t), options: leadership.Options{
		Brokers: t.Brokers, Controllers: t.Controllers, Partitions: t.Partitions, Paths: t.Paths, Clients: e.Clients, Think: e.Think,
		Timeout:   max(time.Second, e.readTimeout(t)),
		NextValue: func() int64 { return produced.Add(1) },
	}}, err
}

func (c *brokerWorkload) newRecording() leadership.Recording {
	return c.recordTo(func(histories.Type) {})
}

// recordTo returns the recording of a client, which is counted. ended is told each outcome.
func (c *brokerWorkload) recordTo(ended func(histories.Type)) leadership.Recording {
	return &countingMoves{moves: &c.moves, Recording: leadership.Record(c.Recorder.Client(), func(end histories.Type) {
		c.countOutcome(end)
		ended(end)
	})}
}

func (c *brokerWorkload) countOutcome(end histories.Type) {
	switch end {
	case histories.OK:
		c.ok.Add(1)
	case histories.Fail:
		c.failed.Add(1)
	default:
		c.unknown.Add(1)
	}
}

// loadOptions returns the options of the clients that work during the load.
func (c *brokerWorkload) loadOptions() leadership.Options {
	o := c.options
	o.Timeout = c.loadTimeout
	return o
}

// readTimeout returns how long the clients of a topic wait for the answer to a read. Writes wait three
// times as long.
func (o *Options) readTimeout(t systems.Topic) time.Duration {
	if o.TimeoutChosen {
		return o.Timeout
	}
	return max(min(o.Timeout, time.Second), t.ReadTimeout)
}

func (c *brokerWorkload) Counts() workloads.Counts {
	accepted := c.moves.accepted.Load()
	return workloads.Counts{
		OK: c.ok.Load() + accepted, Failed: c.failed.Load() - accepted, Unknown: c.unknown.Load(),
		Accepted: accepted, Declined: c.moves.declined.Load(),
	}
}

// Setup has nothing to do: the cluster has its topic.
func (c *brokerWorkload) Setup(context.Context) error { return nil }

func (c *brokerWorkload) Load(ctx context.Context, length time.Duration) error {
	o := c.loadOptions()
	o.Until = length
	clients, err := c.working(o, c.newRecording)
	if err != nil {
		return err
	}
	if c.unfollow == nil {
		c.unfollow = c.followPartitions()
	}
	return c.runClients(ctx, clients)
}

// Final asks every node once more. The history shows which ones did not answer or never agreed, so its
// event only has to say if they agreed too late. That does not concern fetches, which leaders serve.
func (c *brokerWorkload) Final(ctx context.Context, settled bool) (err error) {
	defer c.openObservers()()
	c.agreement.ReadFinally(ctx, settled, c.awaitAgreement, func(settled bool, fields ...histories.Field) {
		err = errors.Join(err, c.readFinally(ctx, settled, fields))
	})
	return err
}

func (c *brokerWorkload) readFinally(ctx context.Context, settled bool, fields []histories.Field) error {
	note := func(event histories.Event) {
		event.Extra = append(event.Extra, fields...)
		c.Recorder.Note(event)
	}
	event := leadership.FinalReads()
	switch {
	case settled || len(c.moved) == 0:
	case c.difference == nil:
		event = workloads.FinalReads(false)
	case errors.Is(c.difference, errNoController): // brokers could not catch up, and would look stuck
		note(workloads.FinalReads(false))
		return nil
	}
	note(event)
	clients := c.last(c.options, c.newRecording)
	ofControllers, err := leadership.Script(c.finalReadsOfControllers(), func(int) leadership.Performer {
		return leadership.NewPerformer(c.options, c.newRecording())
	})
	if err != nil {
		return err
	}
	return c.runClients(ctx, append(clients, ofControllers...))
}

// finalReadsOfControllers returns the reads on the paths that leadership.NewFinalClients leaves out.
func (c *brokerWorkload) finalReadsOfControllers() (reads []leadership.Op) {
	for _, path := range c.options.Paths {
		if path.OfBroker() {
			continue
		}
		for _, node := range c.options.Controllers {
			client := c.newName()
			for _, p := range c.moved {
				reads = append(reads, leadership.Op{Client: client, Do: leadership.Ask, Node: node, Partition: p, Path: path, Final: true})
			}
		}
	}
	return reads
}

// Close ends the spare clients and removes what was created. The other clients end with the phase
// that they work in.
func (c *brokerWorkload) Close() (err error) {
	if c.unfollow != nil {
		c.unfollow()
	}
	for _, caller := range c.callers {
		err = errors.Join(err, caller.Close())
	}
	return errors.Join(err, c.removeTopic())
}

// Committed merges what the system committed into what the clients saw.
func (c *brokerWorkload) Committed(ctx context.Context) (map[string]int64, error) {
	if c.knowsCommitted() {
		c.Say("reading what the nodes committed")
	}
	truth, err := c.committedChanges(ctx)
	if err != nil {
		return nil, err
	}
	events, err := folder.CompleteHistory(c.Run, truth)
	if !c.knowsCommitted() {
		return nil, err // the positions of changes in the metadata log are not known
	}
	return leadership.OffsetsBehind(events, truth), err
}

// knowsCommitted reports whether the run has seen the whole life of the cluster, and may read its files.
func (c *brokerWorkload) knowsCommitted() bool { return !c.Connected && c.ResumedKeys == "" }

func (c *brokerWorkload) committedChanges(ctx context.Context) ([]protocol.Change, error) {
	if !c.knowsCommitted() {
		return folder.ObservedChanges(c.Run) // since there is no other source
	}
	changes, err := c.Cluster.Can.Committed(ctx, c.began)
	return protocol.Since(changes, c.began.Mono), err
}

// runClients runs clients until each has nothing more to do, or ctx is over.
func (c *brokerWorkload) runClients(ctx context.Context, clients []protocol.Client) error {
	errs := make([]error, len(clients))
	var wait sync.WaitGroup
	for i, client := range clients {
		v := c.newClientEnv(client.ID)
		v.ctx = ctx
		wait.Go(func() {
			client.Start(v)
			v.run()
			errs[i] = v.caller.Close()
		})
	}
	wait.Wait()
	return errors.Join(errs...)
}

// clientEnv is the Env of a client of a running cluster. A client asks for one thing at a
// time, so everything it does happens in sequence.
type clientEnv struct {
	ctx    context.Context
	id     protocol.ID
	caller protocol.Caller
	rand   *rand.Rand
	next   func() // nil when there is nothing more to do
	// abort is not nil while next is a request. It ends that request without sending it.
	abort func()
}

func (c *brokerWorkload) newClientEnv(id protocol.ID) *clientEnv {
	return &clientEnv{id: id, caller: c.Cluster.Can.Client(id), rand: workloads.Rand(uint64(c.Seed), string(id))}
}

func (v *clientEnv) run() {
	for v.next != nil && v.ctx.Err() == nil {
		step := v.next
		v.next = nil
		v.abort = nil
		step()
	}
	if abort := v.abort; abort != nil {
		v.abort = nil
		abort()
	}
}

func (v *clientEnv) Self() protocol.ID  { return v.id }
func (v *clientEnv) Now() time.Duration { return clock.Now() }
func (v *clientEnv) Rand() *rand.Rand   { return v.rand }

// errClientStopped ends the requests that are in flight when the load is cut short. If these stayed open in the
// history, they would seem to have waited until the last fault had healed, which looks like an outage.
var errClientStopped = errors.New("the client was stopped")

func (v *clientEnv) Call(to protocol.ID, m protocol.Message, timeout time.Duration, done func(protocol.Message, error)) {
	v.abort = func() { done(nil, errClientStopped) }
	v.next = func() {
		a, err := v.caller.Call(v.ctx, to, m, timeout)
		if err != nil && v.ctx.Err() != nil {
			err = errClientStopped
		}
		done(a, err)
	}
}

func (v *clientEnv) After(d time.Duration, f func()) {
	v.next = func() {
		if sleep.For(v.ctx, d) {
			f()
		}
	}
}
