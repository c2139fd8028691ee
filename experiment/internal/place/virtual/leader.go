package virtual

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// askClaim asks a node whether it leads.
func (c *cluster) askClaim(_ context.Context, name string) (term int64, leads bool, err error) {
	n := c.nodes[name]
	p := n.servingProcess()
	if p == nil || n.gate.whenOpened() != nil || !slices.Contains(c.place.Store.Nodes, name) {
		return 0, false, errSilent
	}
	claimed, leads := p.server.Leads()
	if leads {
		c.writer.noteClaim(name, claimed)
	}
	return int64(min(claimed, math.MaxInt64)), leads, nil
}

var errSilent = errors.New("the node does not answer")

// Leader returns the node that claims the highest term, or else the one that last began to accept writes.
func (c *cluster) Leader(ctx context.Context) (leader string, err error) {
	if !c.place.Store.Claims {
		if leader = c.writer.currentNode(); leader == "" {
			return "", errors.New("no node accepts writes")
		}
		return leader, nil
	}
	highest := int64(-1)
	for _, name := range c.place.Store.Nodes {
		if term, leads, _ := c.askClaim(ctx, name); leads && term > highest { // a node that is silent does not lead
			leader = name
			highest = term
		}
	}
	if leader == "" {
		return "", errors.New("no node says that it leads")
	}
	return leader, nil
}

// writeFollower follows the node that accepts writes, in a cluster where only the leader does.
type writeFollower struct {
	mu   sync.Mutex
	name string
	// sent is when the newest write was sent that it has accepted, and term the highest that any node has claimed.
	sent time.Time
	term uint64
	// refused has for each node when the last write was sent that it refused.
	refused map[string]time.Time
}

func (w *writeFollower) currentNode() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.name
}

// noteAccepted ignores a late answer of an earlier leader.
func (w *writeFollower) noteAccepted(node string, sent time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if sent.After(w.sent) && !sent.Before(w.refused[node]) {
		w.name = node
		w.sent = sent
	}
}

func (w *writeFollower) noteRefused(node string, sent time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if sent.After(w.refused[node]) {
		w.refused[node] = sent
	}
	if w.name == node && !sent.Before(w.sent) {
		w.name = ""
	}
}

// noteClaim takes a node's word, so that clients find a new leader before they happen to try it.
func (w *writeFollower) noteClaim(node string, term uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if term > w.term {
		w.name = node
		w.sent = time.Now()
		w.term = term
	}
}

// longestReign is that of systems.Dating.
func (w *writeFollower) longestReign(_ histories.Value, node string) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Since(w.refused[node])
}
