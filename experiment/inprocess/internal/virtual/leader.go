package virtual

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// leaderClaim is what a node says of itself.
type leaderClaim struct {
	term  uint64
	leads bool
}

// askClaim asks a node whether it leads.
func (c *cluster) askClaim(_ context.Context, name string) (term int64, leads bool, err error) {
	said, err := c.claimOf(name)
	term = int64(min(said.term, math.MaxInt64))
	isDown := c.nodes[name].runningProcess() == nil
	c.claimants.Tell(name, systems.OwnRole{Known: err == nil || isDown, Leads: said.leads, Epoch: histories.At(term)}, time.Now())
	if said.leads {
		c.checkRival(c.writer.noteClaim(name, said.term), name, said)
	}
	return term, said.leads, err
}

// checkRival reports two nodes that lead in one term at the same time. A store without terms reports
// the term 0, which is ignored.
func (c *cluster) checkRival(rival, name string, said leaderClaim) {
	if rival == "" || rival == name || said.term == 0 {
		return
	}
	if other, _ := c.claimOf(rival); other == said { // a node that is silent does not lead
		c.deployment.Supervisor.Violated(fmt.Sprintf("%s and %s both lead in term %d", min(name, rival), max(name, rival), said.term))
	}
}

// claimTimeout is how long a node may take to say whether it leads. It may have to wait for a mutex.
const claimTimeout = 200 * time.Millisecond

func (c *cluster) claimOf(name string) (leaderClaim, error) {
	n := c.nodes[name]
	p := n.servingProcess()
	if p == nil || n.gate.whenOpened() != nil || !slices.Contains(c.deployment.System.Nodes, name) {
		return leaderClaim{}, errSilent
	}
	if c.deployment.System.Patterns.Leads != "" {
		return leaderClaim{leads: n.roleLines.Leads()}, nil
	}
	answer := make(chan leaderClaim, 1)
	p.runUserCode(func() {
		seeded.ForbidPreemption() // it may read the term and the role in two steps
		term, leads := p.server.Leads()
		answer <- leaderClaim{term, leads}
	})
	select {
	case said := <-answer:
		return said, nil
	case <-time.After(claimTimeout):
		return leaderClaim{}, errSilent
	}
}

var errSilent = errors.New("the node does not answer")

// Leader returns the newest claimant, or else the one that last began to accept writes.
func (c *cluster) Leader(ctx context.Context) (leader string, err error) {
	if !c.deployment.System.Claims {
		if leader = c.writer.currentNode(); leader == "" {
			return "", errors.New("no node accepts writes")
		}
		return leader, nil
	}
	// They are asked in turn. Asking all at once would be another run, in which stored findings may not show.
	for _, name := range c.deployment.System.Nodes {
		_, _, _ = c.askClaim(ctx, name) // the claimants get the answer
	}
	leader, err = c.claimants.NewestAnswering()
	if err != nil && c.deployment.System.Patterns.Leads != "" {
		return "", ErrNoLineLeads
	}
	return leader, err
}

// ErrNoLineLeads says that the patterns show no leader.
var ErrNoLineLeads = errors.New("no instance leads: expected a line that matches Leads and not Resigns")

// leadershipByWrites is for nodes that do not say whether they lead.
func (c *cluster) leadershipByWrites() systems.Leadership {
	return systems.Leadership{Leaders: roles.FromLeader(c.Leader), Changed: c.writer.tookOver, LongestReign: c.writer.maxTimeAsLeader}
}

// writeFollower follows the node that accepts writes, in a cluster where only the leader does.
type writeFollower struct {
	mu   sync.Mutex
	name string
	// forReaders is where readers go whose own node refuses. It follows name, and also a change of the leader that
	// only reads show, as after the last write of a run.
	forReaders string
	// sent is when the newest write was sent that it has accepted, and term the highest that any node has claimed.
	sent time.Time
	term uint64
	// claimant is the first node that has claimed that term.
	claimant string
	// refused has for each node when the last write was sent that it refused.
	refused map[string]time.Time
	// accepting has the nodes that have accepted a write since they last refused one. tookOver tells of each new one.
	accepting roles.Claimants
	tookOver  chan struct{}
	// stallBegan is when a write was last accepted, or the faults last changed.
	stallBegan time.Time
}

func (w *writeFollower) currentNode() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.name
}

// nodeFor returns where a client of a path should look for the leader, or "".
func (w *writeFollower) nodeFor(path string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if path == "" {
		return w.name
	}
	return w.forReaders
}

// noteRead is told of each read on a path that only the leader serves.
func (w *writeFollower) noteRead(node string, served bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case served && w.forReaders == "":
		w.forReaders = node
	case !served && w.forReaders == node:
		w.forReaders = ""
	}
}

// noteAccepted ignores a late answer of an earlier leader.
func (w *writeFollower) noteAccepted(node string, sent time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stallBegan = time.Now()
	if sent.After(w.sent) && !sent.Before(w.refused[node]) {
		w.name = node
		w.forReaders = node
		w.sent = sent
		if w.accepting.Tell(node, systems.OwnRole{Known: true, Leads: true}, sent) && len(w.tookOver) == 0 {
			w.tookOver <- struct{}{}
		}
	}
}

func (w *writeFollower) noteRefused(node string, sent time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if sent.After(w.refused[node]) {
		w.refused[node] = sent
		w.accepting.Tell(node, systems.OwnRole{Known: true}, sent)
	}
	if w.name == node && !sent.Before(w.sent) {
		w.name = ""
		w.forReaders = ""
	}
}

// noteClaim takes a node's word, so that clients find a new leader before they happen to try it. It returns
// the first that has claimed the term, or "" if that is over.
func (w *writeFollower) noteClaim(node string, term uint64) (first string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if term > w.term {
		w.name = node
		w.forReaders = node
		w.sent = time.Now()
		w.term = term
		w.claimant = node
	}
	if term < w.term {
		return ""
	}
	return w.claimant
}

// maxTimeAsLeader returns for how long a node that was just named as the leader can have led at most: the
// time since it last refused a write. See systems.ClusterAbilities.LongestReign.
func (w *writeFollower) maxTimeAsLeader(_ histories.Value, node string) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Since(w.refused[node])
}
