package run

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

// How often each node is asked whether it leads, how often a cluster is asked for its leader,
// and how often either is asked if somebody else runs it.
const (
	claimEvery   = 100 * time.Millisecond
	reignEvery   = 200 * time.Millisecond
	foreignEvery = time.Second
	askLimit     = 2 * time.Second
	// electionEvery replaces these while a new leader is expected.
	electionEvery = 15 * time.Millisecond
)

// leaders turns the answers of a cluster into events that say who led when.
type leaders struct {
	note func(histories.Event)
	now  func() int64 // the history's time

	mu      sync.Mutex
	leader  string
	epoch   int64
	leading map[string]bool // the nodes that have not resigned
	// following has the nodes that said in the present term that they do not lead.
	following map[string]bool
}

// followLeaders records who leads until ctx is over. It decides nothing, so errors only leave
// gaps.
func (r *recording) followLeaders(ctx context.Context) {
	r.noteMembers()
	if r.Site.Shape.Leaderless {
		return
	}
	note := func(e histories.Event) {
		r.rec.Note(e)
		r.elections.Observe(e)
	}
	l := &leaders{note: note, now: r.historyTime, leading: map[string]bool{}}
	var least time.Duration
	if r.Site.Remote {
		least = foreignEvery
	}
	claim := r.cluster.Can.Claim
	if claim == nil {
		r.pollUntilDone(ctx, max(reignEvery, least), l.clusterAsker(r.cluster.ClusterWithAbilities))
		return
	}
	var wait sync.WaitGroup
	for _, node := range r.cluster.Nodes() {
		wait.Go(func() { r.pollUntilDone(ctx, max(claimEvery, least), l.nodeAsker(claim, node)) })
	}
	wait.Wait()
}

// noteMembers records the nodes of each role, so that the checks can tell what a majority is. Of a
// cluster that somebody else runs, only some may be known.
func (r *recording) noteMembers() {
	if r.Site.Remote {
		return
	}
	var groups []histories.Group
	for _, role := range systems.NodeRoles() {
		if nodes := systems.NodesOf(r.cluster.ClusterWithAbilities, role); len(nodes) > 0 {
			groups = append(groups, histories.Group{Role: string(role), Nodes: nodes})
		}
	}
	if groups == nil {
		groups = []histories.Group{{Nodes: r.cluster.Nodes()}}
	}
	for _, g := range groups {
		r.rec.Note(g.Event())
	}
}

// pollUntilDone calls ask until ctx is over, or until asking is of no use.
func (r *recording) pollUntilDone(ctx context.Context, every time.Duration, ask func(context.Context) error) {
	for ctx.Err() == nil {
		asked := time.Now()
		limited, cancel := context.WithTimeout(ctx, askLimit)
		err := ask(limited)
		cancel()
		if denied := new(*systems.DeniedError); errors.Is(err, errors.ErrUnsupported) || errors.As(err, denied) {
			return
		}
		// A question may be a command that keeps a processor busy.
		r.awaitTurn(ctx, asked, every, min(every, max(electionEvery, 2*time.Since(asked))))
	}
}

// awaitTurn waits until usual has passed since a time, or hurried if a new leader is expected.
func (r *recording) awaitTurn(ctx context.Context, since time.Time, usual, hurried time.Duration) {
	for {
		pause := usual
		electing, changed := r.failovers.Electing()
		if electing {
			pause = hurried
		}
		select {
		case <-changed:
		case <-time.After(pause - time.Since(since)):
			return
		case <-ctx.Done():
			return
		}
	}
}

// nodeAsker returns a function that asks a node once whether it leads. A change happened after
// the last question to which the node gave its old answer.
func (l *leaders) nodeAsker(claim func(context.Context, string) (epoch int64, leads bool, err error), node string) func(context.Context) error {
	var unchanged int64
	return func(ctx context.Context) error {
		asked := l.now()
		epoch, leads, err := claim(ctx, node)
		switch {
		case err != nil:
			return err
		case leads:
			l.recordTerm(node, histories.At(epoch), unchanged)
		default:
			l.recordFollower(node, unchanged)
		}
		unchanged = asked
		return nil
	}
}

// clusterAsker is like nodeAsker for a cluster that only names its leader.
func (l *leaders) clusterAsker(c systems.ClusterWithAbilities) func(context.Context) error {
	var unchanged int64
	return func(ctx context.Context) error {
		asked := l.now()
		node, epoch, err := askLeaderAndEpoch(ctx, c)
		if err != nil {
			return err
		}
		earliest := unchanged
		if c.Can.LongestReign != nil {
			earliest = max(0, l.now()-int64(c.Can.LongestReign(histories.Nil, node)))
		}
		l.recordTerm(node, epoch, earliest)
		unchanged = asked
		return nil
	}
}

func askLeaderAndEpoch(ctx context.Context, c systems.ClusterWithAbilities) (string, histories.Version, error) {
	if c.Can.Reign != nil {
		node, epoch, err := c.Can.Reign(ctx)
		return node, histories.At(epoch), err
	}
	node, err := c.Leader(ctx)
	return node, histories.Version{}, err
}

// currentLeader returns the leader of a cluster, with its epoch if that can be known.
func currentLeader(ctx context.Context, c systems.ClusterWithAbilities) (string, histories.Version, error) {
	node, epoch, err := askLeaderAndEpoch(ctx, c)
	if c.Can.Claim != nil && err == nil {
		if n, leads, _ := c.Can.Claim(ctx, node); leads {
			epoch = histories.At(n)
		}
	}
	return node, epoch, err
}

// recordTerm records a new term. The claim of a deposed leader is none: its epoch is old.
//
// Two terms can have one epoch. A standby of PostgreSQL that never heard of timeline 2 also takes
// that number when it is promoted. So a follower that begins to lead in the present epoch counts too.
func (l *leaders) recordTerm(node string, epoch histories.Version, earliest int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n, known := epoch.Get()
	promoted := node != l.leader && (!known || (n == l.epoch && l.following[node]))
	if l.leader == "" || (known && n > l.epoch) || promoted {
		l.following = map[string]bool{}
		l.leader = node
		l.epoch = n
		l.leading[node] = true
		l.note(histories.Leads(node, epoch, earliest))
	}
}

func (l *leaders) recordFollower(node string, earliest int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader != "" {
		l.following[node] = true
	}
	if l.leading[node] {
		delete(l.leading, node)
		l.note(histories.Resigns(node, earliest))
	}
}
