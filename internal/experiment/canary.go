package experiment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads"
	"github.com/stalemate-io/stalemate/workloads/canary"
)

// Canary watches a system that somebody else runs: one client writes a register of its own,
// others read it on every node and path.
type Canary struct {
	*canary.Report
	gate     *inflight.Gate
	given    Experiment
	work     load.Spec
	evidence evidence
	name     string // in the names of all keys
	running  *place.Cluster
	keys     systems.Registers
	tried    bool        // a write was sent, so there may be a key to remove
	created  atomic.Bool // the register exists
	dir      string      // for the logs of client programs
	agents   []workloads.Agent
	load     workloads.Load
	tally    workloads.Tally
}

const (
	canaryKey = "canary"
	// canaryWrites is the fraction of a canary's operations that write.
	canaryWrites = 0.2
)

// CanaryOptions are the settings of a canary that an experiment does not have.
type CanaryOptions struct {
	// MaxStaleness is how old an answer may be, whatever its path promises; 0 for any age.
	MaxStaleness time.Duration
	// Allow has the known weaknesses that raise no alarm.
	Allow []policy.Allowance
	// Store is the folder in which Record keeps the minutes around alarms; empty for none.
	Store string
	// Gate has the requests in flight, if other parts of a watch use the same nodes. Close closes it.
	Gate *inflight.Gate
}

// CanarySettings returns the settings of an experiment that have an effect on a canary.
func (x *Experiment) CanarySettings() (some []systems.Setting) {
	own := x.System.Settings()
	for _, s := range x.Settings() {
		ofSystem := slices.ContainsFunc(own, func(o systems.Setting) bool { return o.Name == s.Name })
		if slices.Contains([]string{"read", "rate", "op-timeout"}, s.Name) || ofSystem && (s.Places == nil || slices.Contains(s.Places, systems.Connected)) {
			s.Places = nil
			some = append(some, s)
		}
	}
	return some
}

// Canary connects to the system of an experiment, and creates the register. Some nodes may not
// answer yet. say is told what the canary will do, before it does anything.
func (x Experiment) Canary(ctx context.Context, o CanaryOptions, say func(string)) (c *Canary, err error) {
	x.Clients, x.Keys, x.Faults, x.Schedule = 1, 1, "", ""
	p, in, err := x.plan()
	if err != nil {
		return nil, err
	}
	if !slices.Contains([]string{load.Registers, "cas"}, p.Workload) {
		return nil, &RefusedError{fmt.Errorf("the workload %s cannot be watched: expected clients that write and read registers", p.Workload)}
	}
	name := canaryKey + strconv.FormatInt(time.Now().UnixNano(), 36)
	then := "removed at the end"
	if x.systemFromFile() != nil {
		then = "not removed, since clients of an experiment file cannot delete"
	}
	say(fmt.Sprintf("%g operations a second, a fifth of them writes\nonly keys with %s in their names are written; they are %s", p.Rate, name, then))
	c = &Canary{gate: cmp.Or(o.Gate, inflight.New()), name: name, given: x.planned(p), work: p.Work, Report: &canary.Report{MaxStaleness: o.MaxStaleness}}
	if o.Store != "" {
		c.evidence = evidence{store: o.Store, name: "watch-" + x.System.Describe().Name}
		c.Keep = evidenceAround + p.Timeout + 5*time.Second
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	if c.dir, err = os.MkdirTemp("", "stalemate-watch-"); err != nil {
		return c, err
	}
	if c.running, err = in.Start(ctx, place.Needs{Dir: c.dir}); err != nil {
		return c, err
	}
	if c.running.Can.Registers == nil {
		return c, errors.New("the system has no registers")
	}
	c.keys = c.running.Can.Registers(name, p.Work.Offer.Model)
	can := c.keys.DataAbilities()
	if can.Forget != nil {
		can.Forget()
	}
	if can.Growth != nil {
		say(can.Growth(p.Rate * canaryWrites))
	}
	c.Nodes = c.keys.Nodes()
	system := x.System.Describe().Name
	for _, path := range p.Work.Paths {
		c.Paths = append(c.Paths, canaryPath(system, path, o.Allow))
	}
	c.AllowsLostWrites = !slices.ContainsFunc(c.Paths, func(path canary.Path) bool { return !path.Allows(canary.Lost) })
	return c, c.begin(inflight.ForWatch(ctx), p.Work.KeyOptions(canaryWrites))
}

// canaryPath returns what a canary requires of a read path.
func canaryPath(system string, path systems.Path, allowances []policy.Allowance) canary.Path {
	level := verdicts.Level(path.Promise)
	breaks := func(k canary.Kind) bool {
		breaksSession := k == canary.Backwards || k == canary.Phantom // which is all that one writer's register shows
		return verdicts.Kind(k).Breaks(level) || (level.IsAboutSessions() && breaksSession)
	}
	allows := func(k canary.Kind) bool {
		kind := verdicts.Kind(k)
		if k == canary.Lost {
			kind = policy.LostWrites
		}
		covers := func(a policy.Allowance) bool { return a.Covers(kind, system, path.Name) }
		return level == verdicts.None || slices.ContainsFunc(allowances, covers)
	}
	return canary.Path{Name: path.Name, Promise: path.Promise, Breaks: breaks, Allows: allows}
}

// patience is how long a client may take to connect, if usual is enough for one that is built in.
func (c *Canary) patience(usual time.Duration) time.Duration {
	if file := c.given.systemFromFile(); file != nil && file.RunsPrograms() {
		return max(usual, 20*time.Second)
	}
	return usual
}

// begin creates the register, and the clients. These connect with their first operation.
func (c *Canary) begin(ctx context.Context, o workloads.Options) error {
	c.load = workloads.Load{
		Recorder: histories.NewRecorder(io.Discard), Rate: o.Rate, Seed: o.Seed, Timeout: o.Timeout, Tally: &c.tally, Eager: true,
		Values: func(systems.Op) histories.Value { return histories.Nil }, // see canaryWriter
	}
	c.agents = o.ReadingAgents(c.Nodes, func(path string) func(*rand.Rand) systems.Op {
		return func(*rand.Rand) systems.Op { return systems.Op{F: "read", Key: canaryKey, Path: path} }
	})
	for i := range c.agents {
		a := &c.agents[i]
		client := c.client(a.Node, a.Path)
		client.readsCache = slices.ContainsFunc(c.work.Paths, func(p systems.Path) bool { return p.Name == a.Path && p.Cached })
		a.Client = &canaryReader{canaryClient: client, of: c, node: a.Node}
	}
	w := &canaryWriter{of: c, nodes: o.WritingNodes(c.Nodes)}
	for _, node := range w.nodes {
		w.clients = append(w.clients, c.client(node, ""))
	}
	c.agents = append(c.agents, workloads.Agent{Name: "writer", Node: w.nodes[0], Weight: o.Writes, Client: w, Next: func(*rand.Rand) systems.Op { return w.op() }})
	return c.create(ctx, w)
}

// create tries to create the register through each node. If none accepts a write yet, the writer
// goes on trying, unless that is pointless.
func (c *Canary) create(ctx context.Context, w *canaryWriter) error {
	var failed error
	said := map[string]bool{}
	for range w.nodes {
		trying, cancel := context.WithTimeout(ctx, c.patience(max(5*time.Second, c.load.Timeout)))
		o := w.Invoke(trying, w.op())
		cancel()
		if o.Type == histories.OK {
			return nil
		}
		if o.Err != nil && !said[o.Err.Error()] {
			failed, said[o.Err.Error()] = errors.Join(failed, o.Err), true
		}
	}
	if denied := (*systems.DeniedError)(nil); errors.As(failed, &denied) || c.given.systemFromFile() != nil || ctx.Err() != nil {
		return fmt.Errorf("creating a key: %w", failed)
	}
	return nil
}

// Run lets the clients work until stop is closed. When ctx is done, it abandons what is in
// progress.
func (c *Canary) Run(ctx context.Context, stop <-chan struct{}) { c.load.Run(ctx, stop, c.agents) }

// Close ends the clients and removes the keys. The system goes on.
func (c *Canary) Close() error {
	c.gate.Close()
	errs := []error{workloads.Disconnect(c.agents)}
	if c.tried {
		err := load.RemoveKeys(c.running.ClusterWithAbilities, c.keys.Remove, c.name, load.RemoveTimeout, c.created.Load())
		if c.running.Can.RemoveData != nil && err != nil {
			err = fmt.Errorf("%w; try again with the same login: stalemate clean %s %s --addr %s", err, c.given.System.Describe().Name, shell.Word(c.name), shell.Word(c.given.effective()["addr"]))
		}
		errs = append(errs, err)
	}
	if c.keys != nil {
		errs = append(errs, c.keys.Close())
	}
	if c.running != nil {
		errs = append(errs, c.running.Close())
	}
	return errors.Join(append(errs, os.RemoveAll(c.dir))...)
}

// canaryWriter writes through one node, and through the next one after a failure.
type canaryWriter struct {
	of      *Canary
	nodes   []string
	clients []*canaryClient
	at      int
}

func (w *canaryWriter) op() systems.Op { return systems.Op{F: "write", Key: canaryKey} }

func (w *canaryWriter) Prepare(context.Context, *systems.Op) error { return nil }

// Invoke writes the next value.
func (w *canaryWriter) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	write := canary.Op{Node: w.nodes[w.at], Begun: time.Now()}
	write.Value = w.of.Next(write)
	op.Value = histories.Int(write.Value)
	var o systems.Outcome
	if w.of.created.Load() {
		o = w.clients[w.at].Invoke(ctx, op)
	} else {
		w.of.tried = true
		o = w.of.keys.Create(ctx, write.Node, canaryKey, op.Value)
	}
	write.Done = time.Now()
	if o.Type != histories.OK {
		w.of.Refused(write, o.Err)
		w.at = (w.at + 1) % len(w.nodes)
		return o
	}
	write.Node = cmp.Or(o.Node, write.Node)
	w.of.Wrote(write, versionOf(o))
	w.of.created.Store(true)
	return o
}

func (w *canaryWriter) Identity() string { return "" }

func (w *canaryWriter) Close() (err error) {
	for _, c := range w.clients {
		err = errors.Join(err, c.Close())
	}
	return err
}

// canaryReader reads through one node.
type canaryReader struct {
	*canaryClient
	of      *Canary
	node    string
	knownAs string // the identity of as
	as      *canary.Client
}

// Invoke reads the register. Until that exists, it only connects.
func (r *canaryReader) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	created := r.of.created.Load()
	o := systems.Outcome{Type: histories.Fail}
	if created || !r.readsCache { // a cache has to know the register
		o.Err = r.connect(ctx)
	}
	if !created && o.Err == nil {
		return o
	}
	if id := r.Identity(); r.as == nil || id != r.knownAs { // to the system it is a new client
		r.as, r.knownAs = new(canary.Client), id
	}
	read := canary.Op{Node: r.node, Path: op.Path, Begun: time.Now()}
	asked := r.of.Ask(read, r.as)
	if o.Err == nil {
		o = r.canaryClient.Invoke(ctx, op)
	}
	if errors.Is(o.Err, systems.ErrNoRegister) { // it exists, so this answer is as wrong as an old value
		o = systems.Outcome{Type: histories.OK, Node: o.Node}
	}
	read.Node, read.Done = cmp.Or(o.Node, r.node), time.Now()
	number := false
	if read.Value, number = o.Value.AsInt(); o.Type == histories.OK && !number && !o.Value.IsNil() {
		o.Err = fmt.Errorf("expected a number, found %s: does another program write this key?", o.Value)
	}
	if o.Err != nil || o.Type != histories.OK {
		if unanswered, isUnanswered := errors.AsType[inflight.UnansweredError](o.Err); isUnanswered {
			asked.Node = unanswered.Node // to which the client has routed the read
		}
		r.of.Silent(asked, read.Done, o.Err)
		return o
	}
	r.of.Read(asked, read, versionOf(o))
	return o
}

func versionOf(o systems.Outcome) int64 {
	if version, known := o.Version.Get(); known {
		return version
	}
	return canary.NoVersion
}
