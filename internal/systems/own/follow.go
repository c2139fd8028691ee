package own

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// leaderProber, also called a scout, finds out which nodes serve something that only a leader serves:
// writes, or the reads of one path. It tries each node again and again, with operations that are not
// recorded. Asking a node who leads would not do: during a fault that node may be wrong, or silent.
type leaderProber struct {
	nodes []string
	stop  func()

	mu      sync.Mutex
	serving []string          // in the order in which they began to; a node that is silent stays
	homes   map[string]bool   // of the clients that follow this scout
	terms   *electionDetector // nil for reads
}

const (
	// probeInterval is the pause between two tries at a node. It is leisurely at the leader, for
	// which a try is work, and at nodes that somebody else runs.
	probeInterval     = 100 * time.Millisecond
	slowProbeInterval = 500 * time.Millisecond
	// probeAttemptTimeout limits one try.
	probeAttemptTimeout = 5 * time.Second
	// minSoleServingTime is how long one node has to serve alone at the start to be taken for a leader.
	minSoleServingTime = time.Second
	// maxInitialElections is how often that node may change meanwhile.
	maxInitialElections = 5
)

// recordAttempt records whether a node served.
func (s *leaderProber) recordAttempt(a probeAttempt) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch i := slices.Index(s.serving, a.node); {
	case a.served && i < 0:
		s.serving = append(s.serving, a.node)
	case !a.served && i >= 0:
		s.serving = slices.Delete(s.serving, i, i+1)
	}
	if s.terms != nil {
		s.terms.recordAttempt(a)
	}
}

// newestLeader returns the node that was elected last, or "" if it accepts no writes, and since when it leads.
func (s *leaderProber) newestLeader() (node string, since time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.serving, s.terms.leader) {
		return "", since
	}
	return s.terms.leader, s.terms.elected
}

// servingNodes lists the nodes that serve.
func (s *leaderProber) servingNodes() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.serving)
}

// nodeForClient returns the node that a client is to use: its home until that refuses, so that a
// deposed leader keeps some clients, and otherwise the newest leader. If all clients have the
// same home they do not stay, or the successor would have none.
func (s *leaderProber) nodeForClient(home string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.serving) == 0 || (len(s.homes) > 1 && slices.Contains(s.serving, home)) {
		return home
	}
	if s.terms != nil && slices.Contains(s.serving, s.terms.leader) {
		return s.terms.leader
	}
	return s.serving[len(s.serving)-1]
}

// registerHome registers a client that belongs to a node.
func (s *leaderProber) registerHome(home string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.homes[home] = true
}

// probeUntilDone tries the node of a client until ctx is over.
func (s *leaderProber) probeUntilDone(ctx context.Context, c *client) {
	for ctx.Err() == nil {
		c.Identity()
		limited, cancel := context.WithTimeout(ctx, probeAttemptTimeout)
		try := limited
		if inflight.IsForWatch(ctx) { // the next try must wait until this one has ended
			try = ctx
		}
		a, err := c.tryLeaderOperation(try)
		if limited.Err() == nil {
			s.recordAttempt(a)
		}
		cancel()
		pause := probeInterval
		if slices.Equal(s.servingNodes(), []string{c.node}) || c.of.foreign || err != nil {
			pause = slowProbeInterval
		}
		sleep.For(ctx, pause)
	}
}

// tryLeaderOperation does the first operation, which only a leader serves. A node that refuses a write does not lead
// the cluster yet. The error comes from conn.ask.
func (c *client) tryLeaderOperation(ctx context.Context) (probeAttempt, error) {
	op := c.first()
	tried := probeAttempt{node: c.node, asked: time.Now()}
	a, err := c.ask(ctx, op)
	tried.served = c.of.outcome(op, a, err).Type == histories.OK
	tried.duringFault = c.of.faultPeriods.inForceAt(time.Now())
	// A client also answers with an error if it cannot reach its node.
	tried.refused = err == nil && !tried.served && ctx.Err() == nil && !c.of.wasAway(c.node, tried.asked)
	if err == nil && a.Type == "fail" && op.changes() {
		c.of.leadership.takeovers.noteRefusal(c.node, tried.asked)
	}
	return tried, err
}

// surveyResult is the result of a survey. It has no scout if several nodes serve.
type surveyResult struct {
	prober *leaderProber
	err    error
}

// proberFor returns the scout for a read path, or for writes if path is empty; nil if clients
// stay at their nodes. Reads can only be the leader's if writes are, or if the file says so.
func (r *registers) proberFor(ctx context.Context, path string) (*leaderProber, error) {
	nodes := r.Nodes()
	if path != "" {
		if s, err := r.proberFor(ctx, ""); err != nil || (s == nil && !slices.Contains(r.leaderOnly, path)) {
			return nil, err
		}
	} else if len(r.writes) > 0 {
		nodes = slices.Compact(slices.Sorted(slices.Values(r.writes)))
	}
	if len(nodes) == 1 && !r.leaderWrites {
		return nil, nil
	}
	r.surveying.Lock()
	defer r.surveying.Unlock()
	found, known := r.scouts[path]
	if known {
		return found.prober, found.err
	}
	// Nodes that get the data of an earlier run may not all be up. That run has found out whether a leader serves alone.
	name := "only a leader serves " + cmp.Or(path, "writes")
	if r.needs.Stopped && r.needs.Identity.ID(name) == "false" {
		return nil, nil
	}
	found.prober, found.err = r.surveyNodes(ctx, nodes, path)
	if found.err == nil && !r.needs.Stopped {
		r.needs.Identity.SetID(name, strconv.FormatBool(found.prober != nil))
	}
	if found.err == nil || ctx.Err() == nil {
		r.scouts[path] = found
	}
	if path == "" && !r.isSharded() {
		r.printsTerms.Store(found.prober != nil && r.findsTerms(ctx))
		r.writeScout.Store(found.prober)
	}
	return found.prober, found.err
}

// surveyNodes tries all nodes, and starts a scout if only one serves.
func (r *registers) surveyNodes(ctx context.Context, nodes []string, path string) (*leaderProber, error) {
	clients := make([]*client, len(nodes))
	for i, node := range nodes {
		var err error
		if clients[i], err = r.newClient(node, path); err != nil {
			return nil, err
		}
	}
	required := path == "" && r.leaderWrites
	patience := minSoleServingTime + crashTime
	if required || slices.Contains(r.leaderOnly, path) { // the run cannot go on without an answer, and programs may be slow to start
		patience = r.beginLimit()
	}
	soleTime := minSoleServingTime
	if r.needs.Stopped {
		soleTime = 0
	}
	leader, err := onlyServer(ctx, clients, soleTime, patience)
	if leader == "" {
		if err == nil && required {
			err = r.noOnlyWriter(clients)
		}
		for _, c := range clients {
			err = errors.Join(err, c.Close())
		}
		return nil, err
	}
	s := &leaderProber{nodes: nodes, serving: []string{leader}, homes: map[string]bool{}}
	if path == "" {
		s.terms = &electionDetector{leader: leader, refused: map[string]bool{}}
	}
	s.stop = background.StartEach(context.WithoutCancel(ctx), clients, func(ctx context.Context, c *client) {
		defer c.Close()
		if !r.isSharded() { // otherwise it would only find the leader of its own key
			s.probeUntilDone(ctx, c)
		}
	})
	return s, nil
}

// onlyServer returns the node that serves its client for soleTime while others refuse theirs; "" if a second
// one serves beside it, or the others do not answer within patience. It fails if no node serves.
func onlyServer(ctx context.Context, clients []*client, soleTime, patience time.Duration) (leader string, err error) {
	type result struct {
		*client
		err error
	}
	results := make(chan result, len(clients))
	refusals := make(chan struct{}, 1)
	ctx, cancel := context.WithCancel(ctx)
	var wait sync.WaitGroup
	defer wait.Wait()
	defer cancel()
	try := func(c *client) { wait.Go(func() { results <- result{c, c.begin(ctx, refusals)} }) }
	for _, c := range clients {
		try(c)
	}
	var (
		leading   *client
		elections int
		since     time.Time
	)
	var silence <-chan time.Time
	for open := len(clients); open > 0; {
		select {
		case r := <-results:
			open--
			switch {
			case r.err != nil:
				err = cmp.Or(err, r.err)
			case leader != "" && elections == maxInitialElections:
				return "", nil
			case leader != "" && leading.isServed(ctx):
				if r.isServed(ctx) {
					return "", nil
				}
				try(r.client) // it led before, and its answer came late
				open++
				elections++
			case len(clients) == 1:
				return r.node, nil
			default:
				if leading != nil { // it was deposed
					try(leading)
					open++
					elections++
				}
				leading, leader, since, silence = r.client, r.node, time.Now(), time.After(patience)
			}
		case <-refusals:
			if leader != "" && time.Since(since) > soleTime {
				return leader, nil
			}
		case <-silence:
			return "", nil
		}
	}
	switch {
	case leader != "":
		return "", context.Cause(ctx) // each client reports its own trouble when it is opened
	case len(clients) == 1 || errors.Is(ctx.Err(), context.Canceled):
		return "", fmt.Errorf("no node serves: %w", err)
	}
	return "", fmt.Errorf("no node serves\n%s\n%w", answersOf(clients), err)
}

// isServed reports whether the client's node does its first operation now.
func (c *client) isServed(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, probeAttemptTimeout)
	defer cancel()
	c.tried = c.doOnce(ctx, c.first())
	return c.tried.Type == histories.OK || c.tried.looksLikeHiddenError()
}

// stopProbers ends all scouts.
func (r *registers) stopProbers() {
	r.surveying.Lock()
	defer r.surveying.Unlock()
	for _, found := range r.scouts {
		if found.prober != nil {
			r.writeScout.CompareAndSwap(found.prober, nil)
			found.prober.stop()
		}
	}
}
